/** Every file in a node's data directory, by whether the node can rebuild it. docs/reference/damaged-files.md has the same table. */
import { lstatSync, readFileSync, rmSync, writeFileSync } from 'node:fs'

const runtime = 'worker/containerd'
const snapshotter = `${runtime}/io.containerd.snapshotter.v1.*`

/** Globs below the data directory, by kind. A file belongs to the first kind that matches. */
export const derivedFiles = {
  'runtime-database': `${runtime}/io.containerd.metadata.v1.bolt/meta.db`,
  'snapshotter-database': `${snapshotter}/metadata.db`,
  'unpacked-layers': `${snapshotter}/snapshots/**`,
  'image-documents': `${runtime}/io.containerd.content.v1.content/**`,
  'container-state': `{${runtime}/io.containerd.{grpc,sandbox,runtime}*/**,worker/{logs,kept-logs}/**,worker/containerd{.log,-*.toml}}`,
  'network-state': 'network/**',
  lists: `{${runtime}/skein-images/*,worker/{image-*.json,image-layers/*,runtime-repairs.json,agent-run.json,availability.jsonl,usage/**,evidence/**},identity/{serving,discovery,notified,disk-writes}.json,run/object-work}`,
  programs: '{payload/*/bin/*,worker/filesystem-programs/bin/*}',
}

export type DerivedKind = keyof typeof derivedFiles

/** A node cannot start without these, and says so. */
export const requiredFiles = ['identity/node.json', 'identity/keyring.json', 'identity/place.json']

/** The other files that are not rebuilt from this node alone, or that belong to the user. They have a recovery of their own. */
export const irreplaceableFiles =
  '{identity/*,node-record.json,operations/**,view/**,branch/**,site-log/**,audit/*,snapshots/*,images/*,manifests/*,worker/{storage,pods,kubelet,certs.d,damaged-runtime}/**}'

/** Written again at each start, or verified like the `programs`. */
export const transientFiles = '{run/**,payload/**,worker/filesystem-programs/**}'

export const damages = ['emptied', 'zeroed', 'deleted'] as const
export type Damage = (typeof damages)[number]

/** Follows no link. */
export function filesOf(dataDirectory: string, glob: string): string[] {
  const pattern = new Bun.Glob(glob)
  return [...new Bun.Glob('**').scanSync({ cwd: dataDirectory, dot: true })].filter((path) => pattern.match(path))
}

/** The node must be off. The file is replaced, because the lab's programs are hard links that other nodes share. */
export function damageFile(path: string, damage: Damage): void {
  const [bytes, { mode }] = [readFileSync(path), lstatSync(path)]
  rmSync(path)
  // A database keeps its two header pages.
  const zeroed = () => bytes.fill(0, Math.min(8192, bytes.length >> 1))
  if (damage !== 'deleted') writeFileSync(path, damage === 'emptied' ? '' : zeroed(), { mode, flush: true })
}

/** Damages all files of a kind, and returns their number. */
export function damageDerived(dataDirectory: string, kind: DerivedKind, damage: Damage): number {
  const paths = filesOf(dataDirectory, derivedFiles[kind]).map((path) => `${dataDirectory}/${path}`)
  if (kind === 'unpacked-layers' && damage === 'deleted') {
    // fsck moves whole directories away.
    const layers = new Set(paths.map((path) => /^.*?\/snapshots\/\d+/.exec(path)![0]))
    for (const layer of layers) rmSync(layer, { recursive: true })
    return layers.size
  }
  // The packed layers are the image's only other copy.
  const chosen =
    kind === 'image-documents' ? paths.filter((path) => readFileSync(path)[0] === '{'.charCodeAt(0)) : paths
  for (const path of chosen) damageFile(path, damage)
  return chosen.length
}
