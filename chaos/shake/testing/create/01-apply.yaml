apiVersion: example.test/v1
kind: Shop
metadata: { name: shop }
spec: { size: 1 }
