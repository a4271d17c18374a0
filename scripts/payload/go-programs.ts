/** Compiles the Go programs with the locked compilers, and keeps the results in the user's cache. */

import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { PayloadPackage } from '../../agent/payload/manifest.ts'
import { cacheDirectory, fillOnce, sha256 } from '../inputs/cache.ts'
import { fetchLocked } from '../inputs/locked-packages.ts'
import { savedInputs } from '../inputs/mode.ts'
import { run } from '../inputs/run.ts'
import { cgoEnvironment, cToolchainPackages } from './c-toolchain.ts'
import { type GoPin, moduleFolder, pinnedVersion } from './go-pins.ts'
import { goCompilerPackages, goToolchain } from './go-toolchain.ts'
import { debianNames, hostTarget, type Target } from './packages.ts'

/** Without inlining, the build is faster. The code that hashes and decompresses layers keeps it. */
const compilerFlags = ['all=-dwarf=false -l', 'std=-dwarf=false', 'github.com/klauspost/...=-dwarf=false']
export const buildFlags = [
  '-trimpath',
  '-buildvcs=false',
  '-mod=readonly',
  ...compilerFlags.map((flags) => `-gcflags=${flags}`),
]

/** The licences and notices of modules, each given as `PATH DIRECTORY`. */
function licencesOf(modules: readonly string[]): string {
  const texts = [...new Set(modules)].sort().flatMap((line) => {
    const [path] = line.split(' ') as [string]
    const directory = line.slice(path.length + 1)
    return readdirSync(directory, { withFileTypes: true })
      .filter((entry) => entry.isFile() && /^(licen[cs]e|copying|copyright|notice)/i.test(entry.name))
      .map(({ name }) => `==== ${path}: ${name} ====\n\n${readFileSync(join(directory, name), 'utf8')}\n`)
      .sort()
  })
  return texts.join('')
}

/** Runs `go` in the pin's folder. The user's Go settings choose the proxy and the caches. */
function goFor(pin: GoPin, target: Target, more: Record<string, string> = {}): (args: string[]) => string {
  const { go, environment } = goToolchain()
  const saved = savedInputs()
  const variables = {
    ...environment,
    GOFLAGS: '-mod=readonly',
    GOWORK: 'off',
    GO111MODULE: 'on',
    GOFIPS140: 'off',
    // An empty variable does not override `go env -w`.
    GOEXPERIMENT: '',
    GOOS: 'linux',
    GOARCH: debianNames[target].architecture,
    GOAMD64: 'v1',
    GOARM64: 'v8.0',
    // The compiler uses more memory and less time.
    GOGC: '400',
    ...(pin.usesC ? cgoEnvironment(target) : { CGO_ENABLED: '0' }),
    ...(saved && { GOPROXY: Bun.pathToFileURL(join(saved, 'go')).href, GONOPROXY: 'none' }),
    ...more,
  }
  return (args) => run([go, ...args], moduleFolder(pin), variables)
}

function programArguments(pin: GoPin, { path, tags }: GoPin['programs'][number]): string[] {
  return [...buildFlags, `-tags=${tags.join(',')}`, (pin.hasOwnMain ? '.' : pin.module) + path]
}

/** Downloads the modules that the programs import, and returns each as `PATH DIRECTORY`. */
export function downloadModules(pin: GoPin, target: Target, variables: Record<string, string> = {}): string[] {
  // Go downloads GOMAXPROCS modules at a time.
  const go = goFor(pin, target, { GOMAXPROCS: '8', ...variables })
  const list = ['list', '-deps', '-f', '{{with .Module}}{{.Path}} {{.Dir}}{{end}}']
  return pin.programs.flatMap((program) =>
    go([...list, ...programArguments(pin, program)])
      .trim()
      .split('\n'),
  )
}

function compile(pin: GoPin, target: Target, output: string): void {
  const modules = downloadModules(pin, target)
  const go = goFor(pin, target)
  const version = pin.versionVariable ? ` -X ${pin.module}/${pin.versionVariable}=${pinnedVersion(pin)}` : ''
  const variables = Object.entries(pin.variables ?? {}).map(([name, value]) => ` -X ${name}=${value}`)
  const linkerFlags = `-ldflags=-s -w -buildid=${version}${variables.join('')}`
  for (const program of pin.programs) {
    go(['build', linkerFlags, '-o', join(output, program.name), ...programArguments(pin, program)])
  }
  writeFileSync(join(output, 'licence'), licencesOf([`go ${goToolchain().licenceFolder}`, ...modules]))
}

/** `file` is a directory with the programs and `licence`, and `sha256` is the hash of the build's inputs. */
export function buildGoProgram(pin: GoPin, target: Target): PayloadPackage & { file: string } {
  const { name, module } = pin
  const { architecture } = debianNames[target]
  const version = pinnedVersion(pin)
  const tools = fetchLocked([
    ...goCompilerPackages(hostTarget),
    ...(pin.usesC ? cToolchainPackages(hostTarget, target) : []),
  ])
  const sources = readdirSync(moduleFolder(pin))
    .sort()
    .map((file) => readFileSync(join(moduleFolder(pin), file), 'utf8'))
  const inputs = sha256(JSON.stringify([pin, sources, buildFlags, tools.map((tool) => tool.sha256)]))
  const file = fillOnce(
    join(cacheDirectory('go-programs'), `${name}-${architecture}-${inputs.slice(0, 16)}`),
    (fresh) => {
      console.error(`compiling ${name} ${version} for ${architecture}; later builds reuse it`)
      compile(pin, target, fresh)
    },
  )
  return { name, version, module, architecture, sha256: inputs, file }
}
