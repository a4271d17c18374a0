import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDirectory } from '../../scripts/debian/fetch.ts'
import { unoptimised } from '../fixtures/go-flags.ts'
import { output } from '../lab/command.ts'

/** A release behind the API, as programs are while a cluster is upgraded. */
const release = '1.36.3'
const programs = ['kubelet', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const

export type StockPrograms = Record<(typeof programs)[number], string>

const buildMs = 3 * 3600_000
/** Helm and the import read the version of the API server. */
const linking = `-s -w -X k8s.io/component-base/version.gitVersion=v${release}`

/** Kubernetes' own programs, built once from its Go modules. Without optimisation, the build is much faster. */
export async function stockPrograms(): Promise<StockPrograms> {
  const folder = join(cacheDirectory('stock'), release)
  const paths = Object.fromEntries(programs.map((name) => [name, join(folder, 'bin', name)])) as StockPrograms
  if (Object.values(paths).every((path) => existsSync(path))) return paths
  mkdirSync(folder, { recursive: true })
  const go = (...args: string[]) =>
    output(['go', '-C', folder, ...args], { env: { CGO_ENABLED: '0' }, timeoutMs: buildMs })
  const packages = programs.map((name) => `k8s.io/kubernetes/cmd/${name}`)
  await Bun.write(join(folder, 'go.mod'), 'module stock\n')
  const imports = packages.map((name) => `import _ "${name}"\n`)
  await Bun.write(join(folder, 'tools.go'), `//go:build tools\n\npackage stock\n\n${imports.join('')}`)
  await Bun.write(join(folder, 'go.mod'), await moduleFile(go))
  await go('mod', 'tidy')
  await go('build', unoptimised, '-ldflags', linking, '-o', 'bin/', ...packages)
  return paths
}

/** Kubernetes takes its libraries from its own tree, which is in no module: here their releases stand for them. */
async function moduleFile(go: (...args: string[]) => Promise<string>): Promise<string> {
  const { GoMod } = JSON.parse(await go('mod', 'download', '-json', `k8s.io/kubernetes@v${release}`))
  const own = JSON.parse(await go('mod', 'edit', '-json', GoMod)) as {
    Go: string
    Replace: { Old: { Path: string } }[]
  }
  const library = release.replace('1.', '0.')
  const replaced = own.Replace.map(({ Old: { Path } }) => `replace ${Path} => ${Path} v${library}\n`)
  return `module stock\n\ngo ${own.Go}\n\nrequire k8s.io/kubernetes v${release}\n\n${replaced.join('')}`
}
