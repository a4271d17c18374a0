/** The fields of `node-list` and `token-list` that the view reads. */

export interface Member {
  name: string
  joined: string
  state: 'this node' | 'linked' | 'away'
  addresses: string[]
  role?: string
}

export interface JoinToken {
  id: string
  expires: string
  uses: number
  maxUses: number
  /** Empty for a valid token. */
  fault: string
  role?: string
}
