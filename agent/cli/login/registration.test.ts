import { afterEach, beforeEach, expect, test } from 'bun:test'
import { X509Certificate } from 'node:crypto'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse, stringify } from 'yaml'
import { createCa } from '../../../mesh/identity/certificate.ts'
import { createKubeconfig } from '../../cluster/certificate/kubeconfig.ts'
import { readProfile } from '../../feature/network/connect/client/profile.ts'
import { uniqueClusterName } from '../../feature/network/connect/index.ts'
import { connectToCluster } from '../remote/connection.ts'
import { editKubeconfig } from '../remote/edit-kubeconfig.ts'
import { findLogin, movePort, type Registered, register, unregister } from './registration.ts'
import { loginFile, newLogin, readIdentity } from './stored-login.ts'

const fixtures = join(import.meta.dir, '../../../test/fixtures/login')
const oldProfile = join(fixtures, 'profile-0.4.kubeconfig')
const foreign = `# work
apiVersion: v1
kind: Config
current-context: work
clusters:
- name: work # on premises
  cluster:
    server: https://work.example
contexts:
- name: work
  context:
    cluster: work
    user: work
users:
- name: work
  user:
    token: t
`
let home: string
let config: string

beforeEach(() => {
  home = fs.mkdtempSync(join(tmpdir(), 'skein-login-'))
  config = join(home, '.kube/config')
  fs.mkdirSync(join(home, '.kube'))
})
afterEach(() => fs.rmSync(home, { recursive: true }))

const read = (file = config): string => fs.readFileSync(file, 'utf8')
const contexts = (): string[] => parse(read()).contexts.map(({ name }: { name: string }) => name)

function save(name: string, text: string): string {
  fs.writeFileSync(join(home, name), text)
  return join(home, name)
}

async function login(source: string, KUBECONFIG?: string): Promise<Registered> {
  const env = { HOME: home, KUBECONFIG }
  return register(newLogin(await readProfile(source), source, env), source, ['/bin/skein'], env)
}

/** Alice's profile for a new cluster with the default name. */
async function newProfile(name: string): Promise<string> {
  const times = { nowMs: Date.now(), lifetimeMs: 3600_000 }
  const authority = await createCa('ca', times.nowMs, times.lifetimeMs)
  const cluster = uniqueClusterName('skein', authority.certificatePem)
  const { directory } = await readProfile(oldProfile)
  const extension = { format: 1, cluster, seed: 'ef'.repeat(32), directory, fingerprint: '' }
  const text = await createKubeconfig({
    ...times,
    authority,
    clusterName: cluster,
    qualifiesNames: true,
    server: 'https://10.43.0.1:443',
    siteServer: 'https://10.43.0.1:444',
    user: 'alice',
    groups: [],
    namespace: 'no',
    extensions: [{ name: 'skein-connect', extension }],
    async record(pem) {
      extension.fingerprint = new X509Certificate(pem).fingerprint256
    },
  })
  return save(name, text)
}

test('profiles of two clusters work in one file with a third cluster', async () => {
  const files = [foreign, read(await newProfile('a')), read(await newProfile('b'))].map((text) => parse(text))
  const lists = ['clusters', 'contexts', 'users'].map((list) => [list, files.flatMap((file) => file[list])])
  const merged = save('merged', stringify({ ...files[1], ...files[0], ...Object.fromEntries(lists) }))
  for (const { 'current-context': context, clusters } of files.slice(1)) {
    for (const name of [context, `${context}-site`])
      expect((await connectToCluster({ kubeconfig: merged, context: name }, {})).profileNodes).toHaveLength(1)
    expect((await readProfile(merged, context)).apis).toEqual(clusters)
  }
  expect(await readProfile(merged).catch(String)).toContain('several profiles')
})

test('a login keeps other entries, comments and a symbolic link, is repeatable, and is undone by a logout', async () => {
  const target = save('dotfile', foreign)
  fs.symlinkSync(target, config)
  const { context } = await login(oldProfile)
  expect(context).toMatch(/^alice@skein-[0-9a-f]{6}$/)
  expect([fs.lstatSync(config).isSymbolicLink(), fs.statSync(target).mode & 0o777]).toEqual([true, 0o600])
  expect(read()).not.toContain('client-key')
  const changed = read().replaceAll(new RegExp(`(name|context): ${context}$`, 'gm'), '$1: shop')
  fs.writeFileSync(config, changed)
  for (const source of [oldProfile, loginFile(context, { HOME: home })]) await login(source)
  expect(read()).toBe(changed)
  await unregister(await findLogin(undefined, { HOME: home }), { HOME: home })
  expect(read()).toBe(foreign.replace('current-context: work', 'current-context: ""'))
  expect(fs.readdirSync(join(home, '.kube'), { recursive: true }).sort()).toEqual(['config', 'skein'])
})

test('with a second cluster, no context is named site', async () => {
  const first = await login(await newProfile('a'))
  expect(contexts()).toContain('site')
  expect(parse(read(), { version: '1.1' }).contexts[0].context.namespace).toBe('no')
  const second = await login(await newProfile('b'))
  expect(contexts()).toEqual([first, second].flatMap(({ context }) => [context, `${context}-site`]))
  expect(second.notes.join()).toContain(`${second.context}-site`)
  await movePort(loginFile(first.context, { HOME: home }), 1234, [config])
  expect(read().match(/:1234$/gm)).toHaveLength(2)
})

test('the first existing file of KUBECONFIG gets the login, but never the profile itself', async () => {
  const [json, last] = [save('json', JSON.stringify({ clusters: null })), save('last', foreign)]
  expect((await login(oldProfile, `${home}/missing:${json}:${last}`)).kubeconfig).toBe(json)
  expect([JSON.parse(read(json)).users.length, read(last)]).toEqual([1, foreign])
  const own = save('own', read(oldProfile))
  expect(await login(own, own)).toMatchObject({ kubeconfig: config, notes: [expect.stringContaining('unset')] })
  expect(read(own)).toBe(read(oldProfile))
})

test.each(['users: [', 'kind: Pod', 'users: 3', 'text'])('the file %p is left alone', async (text) => {
  fs.writeFileSync(config, text)
  expect(await login(oldProfile).catch(String)).toContain('repair it')
  expect([read(), fs.readdirSync(join(home, '.kube'))]).toEqual([text, ['config']])
})

test("edits wait for kubectl's lock, and follow a link to a missing file", async () => {
  fs.symlinkSync('../later', config)
  await Promise.all(['a', 'b', 'c'].map((line) => editKubeconfig(config, (text) => text + line)))
  expect([...read(join(home, 'later'))].sort()).toEqual(['a', 'b', 'c'])
  save('.kube/config.lock', '')
  expect(await editKubeconfig(config, () => '', 0).catch(String)).toContain('config.lock')
  expect(await editKubeconfig(home, () => '').catch(String)).toContain('not a regular file')
})

test('a stored login of format 1 opens, and commands use its profile', async () => {
  const [file] = ['profile', 'profile.tls'].map((end) => save(`a.${end}`, read(join(fixtures, `stored-1.${end}`))))
  fs.chmodSync(`${file}.tls`, 0o600)
  fs.writeFileSync(config, read(join(fixtures, 'stored-1.kubeconfig')).replaceAll('PROFILE', file!))
  expect((await readIdentity(file!)).ca).toContain('CERTIFICATE')
  expect(await connectToCluster({ context: 'site' }, { HOME: home })).toMatchObject({
    server: 'https://10.43.0.1:444',
    certificate: { file },
  })
})
