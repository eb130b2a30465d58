node: {name: n3, data_dir: /d3}
cluster: {name: c, members: {n1: "127.0.0.1:2380", n2: "127.0.0.2:2380", n3: "127.0.0.3:2380"}}
listen: {peer: "127.0.0.3:2380", client: "127.0.0.3:2379", admin: n3.sock}
