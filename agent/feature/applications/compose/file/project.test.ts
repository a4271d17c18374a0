import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { localHost } from '../command/local-host.ts'
import { converted, web } from '../test/project.ts'
import { loadProject } from './project.ts'

test.each([
  ['%A/%{A}x', 'a/ax'],
  ['%{EMPTY:-d} %{EMPTY-d} %{NO-d}', 'd  d'],
  ['%{A:+y} %{EMPTY:+y} %{EMPTY+y}', 'y  y'],
  ['%{NO:-%{NO:-%A}}', 'a'],
  ['%{A:-%{NO:?unused}}', 'a'],
  ['%%A %%{A} 5% %1', `$A $\{A} 5$ $1`],
  ['%B %COMPOSE_PROJECT_NAME', 'shell shop'],
])('interpolates %s', (text, X) => {
  const { env, found } = converted(
    web(`environment: { X: '${text}' }`),
    { '.env': 'A=a\nEMPTY=\nB=file' },
    { B: 'shell' },
  )
  expect([env, found]).toEqual([{ X }, []])
})

test('reads env files, and environment wins over them', () => {
  const text = `# c\nexport A = one # c\nB=x#y\nC='%A\\n'\nD="%A\\t\\"\\%A" # c\nE="two\nlines"\nF=a=b\nG=file\nH=file\nI`
  const keys = 'env_file: [a.env, { path: none, required: false }, { path: raw, format: raw }], environment: [G=, H]'
  expect(converted(web(keys), { 'a.env': text, raw: 'R="%A"' }).env).toEqual({
    A: 'one',
    B: 'x#y',
    C: '$A\\n',
    D: 'one\t"$A',
    E: 'two\nlines',
    F: 'a=b',
    G: '',
    R: '"$A"',
  })
})

test('reports a dollar sign in a password without quoting the password', () => {
  const { findings, found } = converted(web('env_file: a.env'), { 'a.env': '\nP=top%secret' })
  expect(found).toEqual(['note /srv/shop/a.env:2'])
  expect(findings[0]!.message).not.toContain('secret')
})

test('resolves merge keys, and keeps scalars as written', () => {
  const anchors = 'x-a: &a { A: 1.10, B: no }\nx-b: &b { A: b, C: 007, D: b }\n'
  expect(converted(anchors + web('environment: { D: own, <<: [*a, *b] }')).env).toEqual({
    A: '1.10',
    B: 'no',
    C: '007',
    D: 'own',
  })
})

test('merges the override file', () => {
  const base = web('command: [a], environment: [A=1, B=1], volumes: ["./a:/data/"], ports: ["80:80"], user: "5"')
  const override = web(
    'command: [b], environment: { B: 2 }, volumes: ["./b:/data"], ports: !override ["81:80"], user: !reset null',
  )
  const { container, pod, env } = converted(base, { 'compose.override.yml': override })
  expect(container).toMatchObject({ args: ['b'], ports: [{ hostPort: 81 }] })
  expect(container.securityContext!.runAsUser).toBeUndefined()
  expect(pod.volumes).toMatchObject([{ hostPath: { path: '/srv/shop/b' } }])
  expect(env).toEqual({ A: '1', B: '2' })
})

test.each(['include: [lib/base.yaml]', web('extends: { file: lib/base.yaml, service: web }')])(
  'paths start at the other file: %j',
  (text) => {
    expect(converted(text, { 'lib/base.yaml': web('volumes: ["./a:/a"]') }).pod.volumes![0]!.hostPath!.path).toBe(
      '/srv/shop/lib/a',
    )
  },
)

test.each([
  ['services:\n\tweb: {}', 'compose.yaml:2: YAML does not allow tabs'],
  ['services:\n\u00a0 web: {}', 'compose.yaml:2: this line has a non-breaking'],
  [web('image: again'), 'appears twice'],
  [web('user: *none'), 'no anchor'],
  [web('user: “5”'), 'typographic'],
  ['a: &a [*a]', 'refer to themselves'],
  ['', 'no services'],
  ['apiVersion: v1', 'Kubernetes manifest'],
  ['include: [compose.yaml]', 'cycle'],
  [web('extends: web'), 'cycle'],
  [web('user: "%{U:?see the manual}"'), 'U is required: see the manual'],
  [web('user: "%{U"'), 'closing brace'],
  [web('env_file: open.env'), 'open.env:1: the closing quote'],
  [web(String.raw`volumes: ['C:\data:/data']`), 'Windows path'],
])('refuses %j', (text, message) => {
  expect(() => converted(text, { 'open.env': 'A="x' })).toThrow(message)
})

const directory = mkdtempSync(join(tmpdir(), 'compose-'))
afterAll(() => rmSync(directory, { recursive: true }))

test('reads files as Windows saves them', () => {
  const load = (encode: (text: string) => Buffer) => {
    writeFileSync(join(directory, '.env'), encode('A=grün\n'))
    writeFileSync(join(directory, 'compose.yaml'), encode('x-text: |\n  $A\n  b\n'))
    return loadProject({ paths: [directory] }, { ...localHost(), environment: new Map() }).document.get('x-text')
  }
  for (const encoding of ['utf8', 'utf16le'] as const)
    expect(load((text) => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, encoding))).toBe('grün\nb\n')
  expect(() => load((text) => Buffer.from(text, 'latin1'))).toThrow('.env:1: this line is not valid UTF-8')
})
