/** Builds Traefik from its Go module, once. The module's own go.sum pins its dependencies. */

import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDirectory, fillOnce } from '../../../scripts/inputs/cache.ts'
import { run } from '../../../scripts/inputs/run.ts'
import { goToolchain } from '../../../scripts/payload/go-toolchain.ts'
import { unoptimised } from '../../fixtures/go-flags.ts'
import { traefikRelease } from './traefik-differences.ts'

const traefikModule = `github.com/traefik/traefik/v3@v${traefikRelease}`
const moduleSum = 'h1:T8wy9KuaFzCkmXCqAzDy7t73pBDR1DHrJe3pqXpNXTw='

/** Traefik needs a nested module with two empty types, which the archive of a Go module leaves out. */
function addExtensionModule(source: string): void {
  const folder = join(source, 'pkg/config/dynamic/ext')
  mkdirSync(folder)
  writeFileSync(join(folder, 'go.mod'), 'module github.com/traefik/traefik/dynamic/ext\n')
  writeFileSync(join(folder, 'ext.go'), 'package ext\n\ntype HTTP struct{}\n\ntype Router struct{}\n')
}

/** The clients of ACME's DNS providers are most of the build, and the comparison does not use ACME. */
function removeDnsProviders(source: string): void {
  const file = join(source, 'pkg/provider/acme/provider.go')
  const text = readFileSync(file, 'utf8')
    .replace('"github.com/go-acme/lego/v5/providers/dns"', '')
    .replace('dns.NewDNSChallengeProviderByName(p.DNSChallenge.Provider)', 'nil, errors.ErrUnsupported')
  writeFileSync(file, text)
}

function compile(folder: string): void {
  const { go, environment } = goToolchain()
  const variables = { ...environment, CGO_ENABLED: '0' }
  const { Dir, Sum } = JSON.parse(run([go, 'mod', 'download', '-json', traefikModule], folder, variables))
  if (Sum !== moduleSum) throw new Error(`${traefikModule} has the checksum ${Sum} instead of ${moduleSum}`)
  const source = join(folder, 'source')
  cpSync(Dir, source, { recursive: true })
  run(['chmod', '-R', 'u+w', source], folder)
  addExtensionModule(source)
  removeDnsProviders(source)
  const flags = ['-trimpath', '-buildvcs=false', unoptimised, '-ldflags=-s -w']
  run([go, 'build', ...flags, '-o', folder, './cmd/traefik'], source, variables)
  rmSync(source, { recursive: true })
}

export const traefikProgram = (): string =>
  join(fillOnce(cacheDirectory(`traefik-${traefikRelease}`), compile), 'traefik')
