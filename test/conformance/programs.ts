import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDirectory } from '../../scripts/debian/fetch.ts'
import { unoptimised } from '../fixtures/go-flags.ts'
import { output } from '../lab/command.ts'
import { addAlpineImage, fillRegistry } from './images.ts'

const source = join(import.meta.dir, 'go')
/** Kubernetes' release, as the Go module beside this names it. */
const release = /k8s\.io\/kubernetes v(\S+)/.exec(readFileSync(join(source, 'go.mod'), 'utf8'))![1]!
const folder = join(cacheDirectory('conformance'), release)
/** Half an hour on two quiet cores, once. */
const buildMs = 3 * 3600_000
const [major, minor] = release.split('.')
/** Some tests ask for the Pod Security rules of their own version, and for kubectl's version. */
const linking = Object.entries({ gitMajor: major, gitMinor: minor, gitVersion: `v${release}` })
  .map(([name, value]) => `-X k8s.io/component-base/version.${name}=${value}`)
  .join(' ')
  .concat(' -s -w')

/** What Kubernetes' own tests need to run. */
export const built = {
  ginkgo: join(folder, 'ginkgo'),
  tests: join(folder, 'e2e.test'),
  /** Of the same release: the tests of kubectl expect its words. */
  kubectl: join(folder, 'kubectl'),
  /** Of a registry that has the tests' images. */
  images: join(folder, 'images'),
}

const isBuilt = () => Object.values(built).every((path) => existsSync(path))

export const go = (...args: string[]) =>
  output(['go', '-C', source, ...args], { env: { CGO_ENABLED: '0' }, timeoutMs: buildMs })

/** Makes what is missing. Needs root, Go and debootstrap, and says so. */
export async function build(): Promise<void> {
  if (isBuilt()) return
  for (const [program, advice] of [
    ['go', 'get Go 1.27 or newer from go.dev'],
    ['debootstrap', 'apt-get install debootstrap'],
  ] as const) {
    if (Bun.which(program) === null) throw new Error(`${program} is missing, and Kubernetes' tests need it: ${advice}`)
  }
  mkdirSync(folder, { recursive: true })
  if (!existsSync(built.ginkgo)) await go('build', unoptimised, '-o', built.ginkgo, 'github.com/onsi/ginkgo/v2/ginkgo')
  if (!existsSync(built.images)) await buildImages()
  if (!existsSync(built.kubectl))
    await go('build', unoptimised, '-ldflags', linking, '-o', built.kubectl, 'k8s.io/kubernetes/cmd/kubectl')
  if (existsSync(built.tests)) return
  console.log("building Kubernetes' tests: half an hour on two cores, once")
  // Vetting would compile everything a second time.
  const flags = [unoptimised, '-vet=off', '-ldflags', linking]
  await go('test', '-c', ...flags, '-o', `${built.tests}.new`, 'k8s.io/kubernetes/test/e2e')
  renameSync(`${built.tests}.new`, built.tests)
}

/** Builds the tests, and returns whether they have the Alpine image. */
export async function prepareConformance(): Promise<boolean> {
  await build()
  return !process.env.SKEIN_OFFLINE && addAlpineImage(built.images)
}

const otherPackages: Record<string, string> = { etcd: 'go.etcd.io/etcd/server/v3', coredns: './coredns' }

export type ProgramName =
  'kubelet' | `kube-${'apiserver' | 'controller-manager' | 'scheduler' | 'proxy'}` | 'etcd' | 'coredns'

/** A program of a stock cluster, to compare with. The first build needs Go, and takes up to a quarter of an hour on two cores. */
export async function optimisedProgram(name: ProgramName): Promise<string> {
  const program = join(folder, name)
  const path = otherPackages[name] ?? `k8s.io/kubernetes/cmd/${name}`
  if (!existsSync(program)) await go('build', '-ldflags', linking, '-o', program, path)
  return program
}

/** The same programs for tests, which measure nothing. They share most of their compiled packages with Kubernetes' tests. */
export async function unoptimisedProgram(name: Exclude<ProgramName, 'etcd' | 'coredns'>): Promise<string> {
  const program = join(folder, 'unoptimised', name)
  if (!existsSync(program))
    await go('build', unoptimised, '-ldflags', linking, '-o', program, `k8s.io/kubernetes/cmd/${name}`)
  return program
}

async function buildImages(): Promise<void> {
  const fresh = `${built.images}.new`
  const programs = join(folder, 'programs')
  rmSync(fresh, { recursive: true, force: true })
  mkdirSync(programs, { recursive: true })
  const packages = ['agnhost', 'apparmor-loader', 'nonewprivs', 'regression-issue-74839'].map(
    (name) => `k8s.io/kubernetes/test/images/${name}`,
  )
  await go('build', unoptimised, '-ldflags', '-s -w', '-o', programs, './sh', 'k8s.io/sample-apiserver', ...packages)
  await go('build', unoptimised, '-ldflags', '-s -w', '-o', join(programs, 'etcd'), 'go.etcd.io/etcd/server/v3')
  const upstream = (await go('list', '-m', '-f', '{{.Dir}}', 'k8s.io/kubernetes')).trim()
  await fillRegistry(fresh, { programs, sources: join(upstream, 'test/images') })
  renameSync(fresh, built.images)
  rmSync(programs, { recursive: true })
}
