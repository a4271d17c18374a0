import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { NodeCredentials } from './node-credentials.ts'

const directory = mkdtempSync(join(tmpdir(), 'skein-credentials-'))
afterAll(() => rmSync(directory, { recursive: true }))
const apiVersion = 'credentialprovider.kubelet.k8s.io/v1'
const configFile = join(directory, 'providers.yaml')
let nowMs = 0

function withProvider(script: string): NodeCredentials {
  writeFileSync(join(directory, 'login'), `#!/bin/sh\n${script}`, { mode: 0o755 })
  const env = [{ name: 'CALLS', value: join(directory, 'calls') }]
  writeFileSync(
    configFile,
    JSON.stringify({ providers: [{ name: 'login', apiVersion, matchImages: ['*.test'], env }] }),
  )
  const clock = { ...systemClock, monotonicMs: () => nowMs }
  return new NodeCredentials(join(directory, 'absent'), { configFile, binDirectory: directory }, clock)
}

test("Docker Hub's credentials apply under each of its names", async () => {
  const file = join(directory, 'config.json')
  const node = new NodeCredentials(file, undefined, systemClock)
  writeFileSync(file, JSON.stringify({ auths: { 'https://index.docker.io/v1/': { auth: btoa('eve:word') } } }))
  for (const image of ['eve/app', 'docker.io/eve/app', 'index.docker.io/eve/app']) {
    expect((await node.find(image)).credentials).toEqual([{ username: 'eve', password: 'word' }])
  }
  expect((await node.find('other.test/app')).credentials).toEqual([])
  writeFileSync(file, 'word')
  expect((await node.find('eve/app')).problems).toEqual([`${file} cannot be read as a Docker config.json`])
})

test('a provider is called for matching images, and again when its response expires', async () => {
  const login = { username: 'eve', password: 'word' }
  const cache = { cacheKeyType: 'Registry', cacheDuration: '6h0m0s' }
  const response = { apiVersion, kind: 'CredentialProviderResponse', ...cache, auth: { '*.test': login } }
  const node = withProvider(`cat >>$CALLS; echo >>$CALLS; echo '${JSON.stringify(response)}'`)
  expect((await node.find('a.test/one:1')).credentials).toEqual([login])
  nowMs += 5 * 3600_000
  for (const image of ['a.test/two', 'b.test/one', 'nginx']) await node.find(image)
  nowMs += 3600_000
  await node.find('a.test/three')
  const calls = readFileSync(join(directory, 'calls'), 'utf8').trim().split('\n')
  expect(calls.map((line) => JSON.parse(line).image)).toEqual(['a.test/one', 'b.test/one', 'a.test/three'])
})

test.each([
  ['echo hunter2 >&2; exit 3', 'exited with status 3'],
  ['echo {hunter2', 'printed no CredentialProviderResponse'],
])('a failing provider is named, and its output is not: %s', async (script, message) => {
  const [problem] = (await withProvider(script).find('a.test/one')).problems
  expect(problem).toContain(message)
  expect(problem).not.toContain('hunter2')
})
