apiVersion: v2
name: quorumd
description: A replicated, linearizable key-value and coordination service
version: 0.7.0
appVersion: 0.7.0
