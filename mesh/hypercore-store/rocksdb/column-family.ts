// The column family of rocksdb-native 3.18: accepted, and of no meaning to this store.

export class ColumnFamily {
  readonly name: string
  readonly options: object

  constructor(name: string, options: object = {}) {
    this.name = name
    this.options = options
  }

  destroy(): void {}
}
