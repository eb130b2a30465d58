// Lets the sources that protoc generates be one translation unit. Each defines the same two static arrays, and CMake
// gives PROTO_FILE another value for each source.
#pragma once

#include <boost/preprocessor/cat.hpp>
#include <google/protobuf/generated_message_reflection.h>

#define schemas BOOST_PP_CAT(schemas_, PROTO_FILE)
#define file_default_instances BOOST_PP_CAT(file_default_instances_, PROTO_FILE)
