import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDirectory } from '../../scripts/debian/fetch.ts'
import { unoptimised } from '../fixtures/go-flags.ts'
import { output } from '../lab/command.ts'

const source = join(import.meta.dir, 'go')
const release = /gateway-api\/conformance v(\S+)/.exec(readFileSync(join(source, 'go.mod'), 'utf8'))![1]!

/** Gateway API's tests, their echo server, and the folder of the project's own definitions. Built once; needs Go. */
export async function gatewayPrograms() {
  if (Bun.which('go') === null) throw new Error("Gateway API's tests need Go 1.27 or newer: get it from go.dev")
  const go = (...words: string[]) =>
    output(['go', '-C', source, ...words], { env: { CGO_ENABLED: '0' }, timeoutMs: 3600_000 })
  const folder = join(cacheDirectory('gateway-conformance'), release)
  const [tests, echo] = [join(folder, 'conformance.test'), join(folder, 'echo-basic')]
  mkdirSync(folder, { recursive: true })
  if (!existsSync(echo))
    await go('build', unoptimised, '-ldflags', '-s -w', '-o', echo, 'sigs.k8s.io/gateway-api/conformance/echo-basic')
  if (!existsSync(tests)) await go('test', '-c', unoptimised, '-vet=off', '-ldflags', '-s -w', '-o', tests, '.')
  const { Dir } = JSON.parse(await go('mod', 'download', '-json', 'sigs.k8s.io/gateway-api')) as { Dir: string }
  return { folder, tests, echo, definitions: join(Dir, 'config/crd/standard') }
}
