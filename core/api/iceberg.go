package api

// ManageIceberg is the key of the request that Odradek adds for Iceberg tables.
const ManageIceberg Key = 10006

// IcebergServed lists the requests that broker listeners serve in addition to Served, with iceberg.url.
var IcebergServed = []Range{{ManageIceberg, 0, 0, 0, "ManageIceberg"}}
