// CommonJS, since hypercore-storage does `const RocksDB = require('rocksdb-native')` and must get the class itself.
import columnFamily = require('./rocksdb/column-family.ts')
import rocksdb = require('./rocksdb/rocksdb.ts')

export = Object.assign(rocksdb.RocksDB, {
  ColumnFamily: columnFamily.ColumnFamily,
})
