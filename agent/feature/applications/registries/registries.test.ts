import { afterEach, beforeEach, expect, test } from 'bun:test'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import { checkHost } from './check-host.ts'
import { NodeRegistries } from './node-registries.ts'
import { parseRegistries } from './parse-registries.ts'
import { planPull } from './pull-plan.ts'
import { compileRewrite } from './rewrite.ts'

let root: string
let file: string
let secret: Secret | undefined
let node: NodeRegistries

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'skein-registries-'))
  file = join(root, 'registries.yaml')
  secret = undefined
  restart()
})

function restart(): void {
  node = new NodeRegistries({
    file,
    isFileRequired: false,
    secret: () => secret,
    certsDirectory: join(root, 'certs.d'),
    usesOnlyMirrors: false,
    savedFile: join(root, 'saved.json'),
  })
}

afterEach(async () => {
  await node.stop()
  rmSync(root, { recursive: true })
})

const parse = (text: string) => parseRegistries('file', { text, isGuessed: false })
const prepare = (image = 'nginx') =>
  node.prepare(image, { configuration: join(root, 'certs.d'), generated: join(root, 'out'), imports: '' })
const hosts = () => Bun.TOML.parse(readFileSync(join(root, 'out/docker.io/hosts.toml'), 'utf8'))
const warnings = () =>
  node
    .warnings()
    .map(({ line }) => line)
    .join()

const sample = `# Café
login: &login
  username: 007
  password: other
mirrors:
  "*":
    endpoint: [cache.test/v2/hub/, localhost:5000]
  own.test:
configs:
  cache.test:
    tls:
      ca_file: # none
      insecure_skip_verify: True
  https://index.docker.io/v2:
    auth:
      <<: *login
      password: 0644
`

test.each([sample, `\uFEFF${sample.replaceAll('\n', '\r\n')}`, Buffer.from(`\uFEFF${sample}`, 'utf16le')])(
  'a file as editors save it (%#)',
  async (content) => {
    writeFileSync(file, content)
    expect(await prepare()).toEqual([
      { username: '007', password: '0644', serverAddress: 'https://registry-1.docker.io' },
    ])
    expect(hosts()).toMatchObject({
      host: { 'https://cache.test/v2/hub': { skip_verify: true, override_path: true }, 'http://localhost:5000/v2': {} },
    })
    expect(hosts()).not.toHaveProperty('skip_verify')
  },
)

test('the registry itself comes last and without rewrites, unless it is disabled', () => {
  const registries = parse('mirrors: {a.test: {endpoint: ["https://a.test:443"], rewrite: {a: b}}, b.test: }')
  const plan = (host: string, isOnly: boolean) =>
    planPull(registries, host, isOnly).map(({ host, rewrites }) => `${host} ${rewrites.length}`)
  expect(plan('a.test', false)).toEqual(['a.test:443 1', 'a.test 0'])
  expect(['a.test', 'b.test', 'c.test'].map((host) => plan(host, true))).toEqual([['a.test:443 1'], [], ['c.test 0']])
})

test.each([
  ['(.*)', 'hub/$1', 'hub/team/app'],
  ['^team/(?P<rest>.+)', `\${rest}_x`, 'app_x'],
  ['^', 'hub/', 'hub/team/app'],
  ['a', 'o', 'teom/opp'],
])('the rewrite %s', (pattern, replacement, result) => {
  expect(compileRewrite(pattern, replacement)('team/app')).toBe(result)
})

test.each([
  ['mirrors:\n\ta.test:', /^file:2: .*tab/],
  ['mirrors:\n  *:\n    endpoint: a', /^file:2: .*quotes/],
  ['mirrors:\n  a.test:\n  endpoint: [a]', /^file:3: .*indentation/],
  ['mirrors:\n  a.test:\n    endpoints: [a]', /^file:3: .*nearest valid field is "endpoint"/],
  ['mirrors: {a.test/team: }', /without a path/],
  ['mirrors: {a: {endpoint: "https://me:hunter2@a"}}', /Credentials belong/],
  ['mirrors: {a: {rewrite: {"(": b}}}', /regular expression/],
  ['mirrors: {a: {rewrite: {"(.*)": $1_x}}}', /braces/],
  ['mirrors: &a {<<: *a}', /aliases/],
  ['configs: {a: {auth: {username: me, password: !hunter2 }}}', /quotes/],
  ['configs: {a: {auth: {username: me, password:hunter2}}}', /unknown field/],
  ['configs: {a: {auth: {auth: hunter2}}}', /base64/],
  ['configs: {a: {tls: {cert_file: /a}}}', /key_file/],
])('%j is refused without quoting it', (text, message) => {
  writeFileSync(file, text)
  const [problem] = node.problems()
  expect(problem!.isFault).toBe(true)
  expect(problem!.text.replace(file, 'file')).toMatch(message)
  expect(problem!.text).not.toContain('hunter2')
})

test('nothing is written without settings, or for a name that is no host', async () => {
  expect(await prepare()).toEqual([])
  writeFileSync(file, sample)
  for (const image of ['own.test/app', '../app']) await prepare(image)
  expect(['out', 'hosts.toml'].some((name) => existsSync(join(root, name)))).toBe(false)
})

test('an invalid file fails pulls, unless it was valid before', async () => {
  writeFileSync(file, 'mirror:')
  await expect(prepare()).rejects.toThrow('registries.yaml:1: unknown field')
  writeFileSync(file, sample)
  expect(warnings()).toBe('')
  writeFileSync(file, 'mirror:')
  expect(await prepare()).toHaveLength(1)
  expect(warnings()).toContain('previous settings')
})

test('the login under "*" goes only to listed hosts', async () => {
  const login = 'configs: { "*": { auth: { username: a, password: b } } }'
  const receivers = async (image: string) => (await prepare(image)).map(({ serverAddress }) => serverAddress)
  writeFileSync(file, `mirrors: { "*": { endpoint: [cache.test] }, own.test: }\n${login}`)
  expect(await receivers('other.test/app')).toEqual(['https://cache.test'])
  expect(await receivers('own.test/app')).toEqual(['https://own.test'])
  expect(warnings()).toBe('')
  writeFileSync(file, login)
  expect(warnings()).toContain('replace "*"')
})

test('a faulty entry fails only the pulls that need it', async () => {
  writeFileSync(
    file,
    `mirrors:
  typo.test: { endpoints: [cache.test] }
  via.test: { endpoint: [tls.test] }
  indented.test:
  endpoint: [cache.test]
  "*": { endpoint: [cache.test] }
configs:
  tls.test: { ca_file: /ca.crt }
  stray.test: { insecure_skip_verify: true }
  "*.gcr.io": { auth: { username: a, password: b } }
  docker.io: { auth: { username: a, password: b } }`,
  )
  for (const [host, line] of Object.entries({ typo: 2, via: 8, tls: 8, indented: 5 }))
    await expect(prepare(`${host}.test/app`)).rejects.toThrow(`registries.yaml:${line}: `)
  expect(await prepare()).toHaveLength(1)
  await prepare('stray.test/app')
  expect(readFileSync(join(root, 'out/stray.test/hosts.toml'), 'utf8')).not.toContain('skip_verify')
  const options = { registriesFile: file, usesOnlyMirrors: false, worker: {}, dataDirectory: root }
  const rows = await checkHost('peer', options)
  expect(rows.map(({ state }) => state)).toEqual(['fail', 'fail', 'fail', 'lack', 'lack'])
  expect(rows.map(({ found }) => found).join()).toBe(warnings())
})

test('the last valid settings of each entry survive a restart', async () => {
  writeFileSync(file, 'mirrors: {docker.io: {endpoint: [old.test]}}')
  restart()
  for (const text of ['mirrors: {docker.io: {endpoints: [new.test]}, a.test: {endpoints: }}', 'mirrors: {']) {
    writeFileSync(file, text)
    restart()
    await prepare()
    expect(hosts()).toHaveProperty(['host', 'https://old.test/v2'])
    expect(warnings()).toContain('previous settings')
    await expect(prepare('a.test/app')).rejects.toThrow('unknown field')
  }
  rmSync(file)
  restart()
  expect(existsSync(join(root, 'saved.json'))).toBe(false)
})

test('an emptied file keeps its settings, and says so', async () => {
  writeFileSync(file, 'mirrors: {docker.io: {endpoint: [old.test]}}')
  restart()
  writeFileSync(file, '')
  restart()
  await prepare()
  expect(hosts()).toHaveProperty(['host', 'https://old.test/v2'])
  expect(warnings()).toContain('is empty')
})

test('a rewrite with a tag is ignored alone', () => {
  const { mirrors, notes } = parse('mirrors: {a.test: {rewrite: {"^team/app:1.0": "b/app:1.0", "^team/": b/}}}')
  expect(mirrors.get('a.test')).toEqual({ endpoints: [], rewrites: [['^team/', 'b/']] })
  expect(notes).toEqual([expect.stringContaining('never matches')])
})

test.each([
  'mirrors:\n  a.test:\n    endpoint: [old.test]\n    docker.io:\n      endpoint: [old.test]',
  'configs:\n  a.test:\n    mirrors:\n      docker.io: {endpoint: [old.test]}',
  'mirrors:\n  docker.io:\n  endpoints: [old.test]',
])('wrong indentation does not bypass a mirror (%#)', async (text) => {
  writeFileSync(file, text)
  await expect(prepare()).rejects.toThrow('check the indentation')
  writeFileSync(file, 'mirrors: {docker.io: {endpoint: [old.test]}}')
  restart()
  writeFileSync(file, text)
  restart()
  await prepare()
  expect(hosts()).toHaveProperty(['host', 'https://old.test/v2'])
})

test('a file that only root may read does not fail the check of another user', async () => {
  writeFileSync(file, sample, { mode: 0 })
  const options = { registriesFile: file, usesOnlyMirrors: false, worker: {}, dataDirectory: root }
  const script = `const { checkHost } = await import(${JSON.stringify(join(import.meta.dir, 'check-host.ts'))})
    if (process.getuid() === 0) process.setuid(65534)
    console.log(JSON.stringify(await checkHost('peer', ${JSON.stringify(options)})))`
  const rows = await Bun.$`${process.execPath} -e ${script}`.json()
  expect(rows).toMatchObject([{ state: 'lack', cost: 'not checked: run it as root' }])
})

test('saved settings of format 1 open', async () => {
  const mirrors = [['docker.io', { endpoints: [{ host: 'm.test', url: 'https://m.test/v2' }], rewrites: [] }]]
  const configs = [['m.test', { credentials: { username: 'a', password: 'b' }, tls: { skipsVerify: true } }]]
  writeFileSync(join(root, 'saved.json'), JSON.stringify({ format: 1, file, mirrors, configs }))
  writeFileSync(file, 'mirror:')
  restart()
  expect(await prepare()).toEqual([{ username: 'a', password: 'b', serverAddress: 'https://m.test' }])
  expect(hosts()).toMatchObject({ host: { 'https://m.test/v2': { skip_verify: true } } })
})

test('certs.d overrides the file, which overrides the Secret', async () => {
  const mirror = (host: string) => `mirrors: {docker.io: {endpoint: ${host}}}`
  secret = { metadata: { resourceVersion: '1' }, data: { 'registries.yaml': btoa(mirror('all.test')) } }
  await prepare()
  expect(hosts()).toHaveProperty(['host', 'https://all.test/v2'])
  writeFileSync(file, mirror('node.test'))
  const ca = join(root, 'certs.d/node.test/ca.crt')
  await Bun.write(ca, 'certificate')
  await prepare()
  expect(hosts()).toMatchObject({ host: { 'https://node.test/v2': { ca: [ca] } } })
  await Bun.write(join(root, 'certs.d/docker.io/hosts.toml'), '# own')
  await prepare()
  expect(existsSync(join(root, 'out/docker.io'))).toBe(false)
  expect(warnings()).toContain('hosts.toml applies instead')
})
