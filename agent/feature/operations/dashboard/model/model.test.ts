import { describe, expect, test } from 'bun:test'
import { generateKeyPairSync, verify } from 'node:crypto'
import { parseExactJson } from '../../../../../api/object/long-number.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { rebase, valueOfDocument, yamlDocument, yamlText } from './edit.ts'
import { fieldErrorsOf, keysAround, positionOf } from './field-position.ts'
import { credentialsIn, signWith } from './kubeconfig.ts'
import { LogBuffer, maxLogLines } from './log-buffer.ts'
import { drainAction, podStatusOn, rolloutOf } from './workload.ts'

describe('an edit', () => {
  const read = (text: string) => valueOfDocument(yamlDocument(text))

  test('leaves what was not touched as it was', () => {
    const json = '{"no":"no","y":"0644","a":"1e3","b":"22:22","c":"x\\r\\n y\\n","d":9007199254740993,"e":0.5,"f":"."}'
    expect(JSON.stringify(read(yamlText(parseExactJson(json))))).toBe(json)
  })

  test('is read as Kubernetes reads YAML', () => {
    expect(read('\ufeffa: 0644\r\nb: no\r\nc: 2026-01-01\r\nd: 22:22\r\ne: .\r\nf: e2\r\n')).toEqual({
      a: 420,
      b: false,
      c: '2026-01-01',
      d: '22:22',
      e: '.',
      f: 'e2',
    })
  })

  test("keeps others' changes, and names those that it overwrites", () => {
    const base = { spec: { mine: 1, theirs: 1, both: 1, removed: 1 } }
    const edited = { spec: { mine: 2, theirs: 1, both: 2 } }
    const newest = { spec: { mine: 1, theirs: 3, both: 3, removed: 1 }, status: {} }
    expect(rebase(base, edited, newest)).toEqual({
      merged: { spec: { mine: 2, theirs: 3, both: 2 }, status: {} },
      clashes: ['spec.both'],
    })
  })

  const text = 'spec:\n  containers:\n  - name: a\n    limits:\n      a.b/c: 1\n'
  test.each([
    ['spec.containers[0].limits[a.b/c]', 'a.b/c: 1'],
    ['spec.containers[0].limits.a.b/c', 'a.b/c: 1'],
    ['spec.containers[0].image', 'name'],
    [
      fieldErrorsOf('cannot unmarshal number into Go struct field Container.spec.containers.name of type string')[0]!
        .field,
      'name: a',
    ],
  ])('%s is found at %p', (field, found) => {
    const { from, to } = positionOf(yamlDocument(text), field)
    expect(text.slice(from, to)).toBe(found)
  })

  test('knows in which field somebody types', () => {
    expect(keysAround(`${text}    ima`.split('\n'))).toEqual(['spec', 'containers'])
  })
})

describe('a kubeconfig', () => {
  test('is read as people save it', () => {
    const text = '\ufeffusers:\r\n- name: a\r\n  user: {token: t}\r\n'
    for (const form of ['utf8', 'utf16le'] as const)
      expect(credentialsIn(Buffer.from(text, form))).toEqual({ token: 't' })
    expect(credentialsIn(Buffer.from(text.replace('token', 'client-key')))).toBe('noCredentials')
    expect(credentialsIn(Buffer.from(''))).toBe('noKubeconfig')
  })

  test.each([
    ['sec1', 'sha256', generateKeyPairSync('ec', { namedCurve: 'P-256' })],
    ['sec1', 'sha256', generateKeyPairSync('ec', { namedCurve: 'P-384' })],
    ['pkcs1', 'sha256', generateKeyPairSync('rsa', { modulusLength: 2048 })],
    ['pkcs8', null, generateKeyPairSync('ed25519')],
  ] as const)('signs with a key in %s', async (type, hash, { privateKey, publicKey: key }) => {
    const signature = await signWith(privateKey.export({ type, format: 'pem' }) as string, 'text')
    expect(
      verify(hash, Buffer.from('text'), { key, dsaEncoding: 'ieee-p1363' }, Buffer.from(signature!, 'base64')),
    ).toBe(true)
  })
})

test('logs are merged by time, read again without doubles, and bounded', () => {
  const book = new LogBuffer()
  const at = (seconds: string) => `2026-01-01T00:00:${seconds}Z`
  const first = book.reader('a')
  for (const sign of `${at('01')} one\n${at('03')} \u001b[31mthree\n`) first(sign)
  book.reader('b')(`${at('01.5')} two\n`)
  book.reader('a')(`${at('03')} three\n${at('04')} four\n`)
  expect(book.lines().map(({ text }) => text)).toEqual(['one', 'two', 'three', 'four'])
  first(`${at('05')} more\n`.repeat(maxLogLines))
  expect(book.lines()).toHaveLength(maxLogLines)
})

test.each([
  ['ready', {}, { readyReplicas: 2, updatedReplicas: 2 }],
  ['short', {}, { readyReplicas: 1, updatedReplicas: 2 }],
  ['rolling', {}, { readyReplicas: 2, updatedReplicas: 2, replicas: 3 }],
  ['ready', { updateStrategy: { type: 'OnDelete' } }, { readyReplicas: 2 }],
  ['down', {}, { replicas: 2, currentRevision: 'a', updateRevision: 'a' }],
  ['rolling', {}, { replicas: 2, currentRevision: 'a', updateRevision: 'b' }],
  ['stuck', {}, { conditions: [{ type: 'Progressing', status: 'False' }] }],
])('a workload is %s with %j and %j', (state, spec, status) => {
  const workload: ApiObject = { apiVersion: '', kind: '', metadata: {}, spec: { replicas: 2, ...spec }, status }
  expect<string>(rolloutOf(workload).state).toBe(state)
})

test('a drain knows what would be lost', () => {
  const of = (kind: string) => ({
    metadata: { ownerReferences: [{ kind, controller: true, apiVersion: '', name: '', uid: '' }] },
  })
  const scratch = { containers: [], volumes: [{ name: 'a', emptyDir: {} }] }
  const pods = [{}, of('DaemonSet'), of('ReplicaSet'), { ...of('ReplicaSet'), spec: scratch }]
  expect(pods.map((pod) => drainAction(pod))).toEqual(['isLost', 'stays', 'moves', 'losesData'])
  const nodeSelectorTerms = [{ matchExpressions: [{ key: 'host', operator: 'In' as const, values: ['n1'] }] }]
  const local = {
    spec: { claimRef: { name: 'db' }, nodeAffinity: { required: { nodeSelectorTerms } } },
    status: { phase: 'Bound' as const },
  }
  const volumes = [{ name: 'a', persistentVolumeClaim: { claimName: 'db' } }]
  expect(drainAction({ ...of('StatefulSet'), spec: { containers: [], nodeName: 'n1', volumes } }, [local])).toBe(
    'waits',
  )
  expect(drainAction({ metadata: { deletionTimestamp: 'now' }, status: { phase: 'Failed' } })).toBe('moves')
})

test('pods on a node that is down do not look healthy', () => {
  const shownOn = (Node: string) =>
    ['Running', 'Terminating', 'Completed'].map((Status) => podStatusOn(new Set(['dead']), { Status, Node }))
  expect(shownOn('dead')).toEqual(['NodeNotReady', 'NodeNotReady', 'Completed'])
  expect(shownOn('alive')).toEqual(['Running', 'Terminating', 'Completed'])
})
