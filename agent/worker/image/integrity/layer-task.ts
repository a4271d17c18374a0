/** A file as it was recorded right after its layer was unpacked. */
export interface LayerFile {
  path: string
  /** SHA-256. */
  hash: string
  sizeBytes: number
  mode: number
  uid: number
  gid: number
}

export interface LayerTask {
  task: 'list' | 'compare'
  folder: string
  /** File with the layer's LayerFiles. */
  list: string
}
