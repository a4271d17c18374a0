import { expect, test } from 'bun:test'
import { conform } from '../../conform.ts'
import { applyDefaults } from '../../default/default.ts'
import type { CustomResourceDefinition } from '../../generated/types/apiextensions-v1.ts'
import { schemaFor } from '../../schema.ts'
import { validateObject } from '../validation.ts'

const kind = { group: 'apiextensions.k8s.io', version: 'v1', kind: 'CustomResourceDefinition' }

function causesOf(definition: object, current?: object): string[] {
  const made = [definition, current ?? definition].map((one) => {
    const { object } = conform(one, schemaFor(kind.group, kind.version, kind.kind)!)
    applyDefaults(object, kind.group, kind.version, kind.kind)
    const { versions = [] } = object.spec as CustomResourceDefinition['spec']
    const stored = versions.find(({ storage }) => storage)?.name
    return { ...object, status: { storedVersions: stored === undefined ? [] : [stored] } }
  })
  const causes = validateObject(made[0]!, kind, false, current && made[1])
  return [...new Set(causes.map(({ reason, field }) => `${reason} ${field}`))].sort()
}

interface Answer {
  object: object
  causes: string[]
}

test('definitions are refused for what Kubernetes refuses them for', async () => {
  const file = new URL('../../../../test/fixtures/definitions/answers.gz', import.meta.url)
  const lines = Buffer.from(Bun.gunzipSync(await Bun.file(file).bytes()))
    .toString()
    .trim()
    .split('\n')
  const answers = lines.map((line): Answer => JSON.parse(line))
  expect(answers.length).toBeGreaterThan(600)
  for (const { object, causes } of answers) expect({ object, causes: causesOf(object) }).toEqual({ object, causes })
}, 60_000)

const definition = (openAPIV3Schema: object, extra: object = {}) => ({
  metadata: { name: 'as.example.org' },
  spec: {
    group: 'example.org',
    scope: 'Cluster',
    names: { plural: 'as', kind: 'A', ...extra },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
  },
})

test('what an older build took in stays, and nothing new comes to it', () => {
  const old = definition({ properties: { a: { type: 'String' } } })
  expect(causesOf(old).length).toBeGreaterThan(1)
  expect(causesOf(definition({ properties: { a: { type: 'String' } } }, { shortNames: ['b'] }), old)).toEqual([])
  const worse = definition({ properties: { a: { type: 'String' }, b: {} } })
  expect(causesOf(worse, old)).toEqual(['FieldValueRequired spec.validation.openAPIV3Schema.properties[b].type'])
})

test('a large definition costs no more than its length', () => {
  const field = { type: 'string', pattern: '^(a+)+$', default: `${'a'.repeat(50)}b` }
  const fields = Object.fromEntries(Array.from({ length: 5000 }, (_, i) => [`f${i}`, field]))
  const rule = { rule: 'self.f1 == self.f2' }
  let schema: object = { type: 'object', properties: fields, 'x-kubernetes-validations': [rule] }
  for (let i = 0; i < 200; i++)
    schema = { type: 'object', properties: { a: schema }, 'x-kubernetes-validations': [{ rule: 'has(self.a)' }] }
  const causes = causesOf(definition(schema))
  // Validation stops after 2,000 errors, and a last cause says so.
  expect(causes).toHaveLength(2001)
}, 30_000)
