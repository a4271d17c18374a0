/** Kubernetes' API types, from the Go modules of the release whose tests Skein passes. */
import { join } from 'node:path'

/** Its go.mod names the release, and its go.sum holds what the modules must hash to. */
const pinned = join(import.meta.dir, '../../test/conformance/go')
const modules = [
  'api',
  'apimachinery',
  'apiextensions-apiserver',
  'kube-aggregator',
  'metrics',
  // Only for a test: its merge schema is upstream's own reading of the annotations.
  'client-go',
]

/** Where a path below `k8s.io/`, such as `api/core/v1`, is on this machine. */
export type Sources = (path: string) => string

/** Throws with the reason when they cannot be had. */
export function fetchSources(): Sources {
  if (Bun.which('go') === null) throw new Error("Go is missing, and fetches Kubernetes' API types: get it from go.dev")
  const names = modules.map((name) => `k8s.io/${name}`)
  go('mod', 'download', ...names)
  const folders = go('list', '-m', '-f', '{{.Dir}}', ...names).split('\n')
  return (path) => {
    const [module, ...rest] = path.split('/')
    return join(folders[modules.indexOf(module!)]!, ...rest)
  }
}

function go(...args: string[]): string {
  const { exitCode, stdout, stderr } = Bun.spawnSync(['go', '-C', pinned, ...args])
  if (exitCode !== 0) throw new Error(`go ${args.join(' ')}: ${stderr.toString().trim()}`)
  return stdout.toString()
}
