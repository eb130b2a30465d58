node: {name: n2, data_dir: /d2}
cluster: {name: c, members: {n1: "127.0.0.1:2380", n2: "127.0.0.2:2380", n3: "127.0.0.3:2380"}}
listen: {peer: "127.0.0.2:2380", client: "127.0.0.2:2379", admin: n2.sock}
