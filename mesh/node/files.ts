import { join } from 'node:path'

/** The paths at which a node stores its part of the mesh. */
export interface MeshFiles {
  nodeKey: string
  keyring: string
  /** Members and where they were last reached. */
  peers: string
  /** The cluster's choice of DHT, from this node's join token or from the snapshot that it restored. */
  joinedDht: string
  /** DHT nodes and the last addresses of peers. It may be deleted. */
  discovery: string
  operationsLog: string
  view: string
}

export function meshFilesAt(root: string): MeshFiles {
  return {
    nodeKey: join(root, 'identity', 'node.json'),
    keyring: join(root, 'identity', 'keyring.json'),
    peers: join(root, 'identity', 'peers.json'),
    joinedDht: join(root, 'identity', 'dht'),
    discovery: join(root, 'identity', 'discovery.json'),
    operationsLog: join(root, 'operations'),
    view: join(root, 'view', 'view.sqlite'),
  }
}
