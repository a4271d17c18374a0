import { expect, test } from 'bun:test'
import { firstDifference } from './release/difference.ts'
import type { SiteStackSpec } from './shared/stack.ts'
import { fitName, StackRenderer } from './stack-render.ts'
import { stackErrors } from './stack-validation.ts'
import { valueUseFindings } from './stack-values.ts'

const stack = (spec: SiteStackSpec, name = 'shop') => ({ metadata: { name }, spec })
const manifest = (kind: string, more = '') => `apiVersion: v1\nkind: ${kind}\nmetadata:\n  name: a\n${more}`
const chart = { content: 'H4sI' }

test.each(['007', 'true', '"\nkind: Pod', '{{ fail }}', '$(SKEIN_SITE)', '$&'])("a site's value %j stays text", (A) => {
  const manifests = manifest('ConfigMap', 'data:\n  a: $(A)\n  b: $$(A) $(B) $(constructor) $(SKEIN_SITE)')
  const { spec } = new StackRenderer(stack({ manifests, values: { A: '' } })).render('lyon', { A, B: 'undeclared' })
  expect(JSON.parse(spec.valuesContent!).objects[0].data).toEqual({ a: A, b: '$(A) $(B) $(constructor) lyon' })
})

test('a value keeps its type if it stands alone, except in the text fields of a manifest', () => {
  const values = { N: 2, ON: false, QUOTED: '2' }
  const fields = { n: '$(N)', on: '$(ON)', quoted: '$(QUOTED)', within: 'x$(N)', env: ['$(N)'] }
  const render = (spec: SiteStackSpec) =>
    JSON.parse(new StackRenderer(stack({ values, ...spec })).render('lyon').spec.valuesContent!)
  const typed = { n: 2, on: false, quoted: '2', within: 'x2', env: [2] }
  expect(render({ chart: { ...chart, values: fields } })).toEqual(typed)
  expect(render({ manifests: manifest('A', `spec: ${JSON.stringify(fields)}`) }).objects[0].spec).toEqual({
    ...typed,
    env: ['2'],
  })
})

test.each([
  ['$(CURENCY) is not in spec.values', { chart: { ...chart, values: { a: '$(CURENCY)' } } }],
  ['nothing uses it', { chart, values: { A: '' } }],
  ['remove the quotes', { chart: { ...chart, values: { a: '$(A)' } }, values: { A: 'false' } }],
  ['trailing zeros', { chart: { ...chart, values: { a: 'app:$(A)' } }, values: { A: 1.1 } }],
  ['without quotes', { manifests: manifest('ReplicationController', 'spec: {replicas: $(A)}'), values: { A: '2' } }],
  ['', { chart: { ...chart, values: { env: [{ name: 'POD_IP' }], args: ['$(POD_IP) $(date) $(SKEIN_SITE)'] } } }],
])('the use of values is reported with %p', (message, spec) => {
  expect(valueUseFindings(stack(spec))).toMatchObject(message ? [{ message: expect.stringContaining(message) }] : [])
})

test("the API's defaults and formats are no drift", () => {
  const a = { name: 'a', cpu: 0.5, on: false, policy: '' }
  const declared = { spec: { containers: [a, { name: 'b', image: 'b:1' }] } }
  const live = (image: string) => ({
    spec: {
      more: 1,
      containers: [
        { name: 'b', image },
        { name: 'a', cpu: '500m', policy: 'Always' },
      ],
    },
  })
  expect([firstDifference(declared, live('b:1')), firstDifference(declared, live('b:2'))]).toEqual([
    undefined,
    'spec.containers[1].image',
  ])
})

test('long names stay distinct', () => {
  const [a, b] = ['a', 'b'].map((end) => fitName(`shop-${'x'.repeat(62)}${end}`, 63))
  expect(a).toHaveLength(63)
  expect(a).not.toBe(b!)
})

test.each([
  ['either chart or manifests', stack({})],
  ['either ref or content', stack({ chart: {} })],
  ['@sha256:DIGEST', stack({ chart: { ref: 'oci://example.com/shop:1.0.0' } })],
  ['at most 40', stack({ chart }, 'a.b')],
  ['reserved', stack({ chart }, 'kube')],
  ['needs a default', stack({ chart, overrides: [{ site: 'a', values: { TYPO: '' } }] })],
  ['no objects', stack({ manifests: '# nothing' })],
  ['line 5', stack({ manifests: manifest('ConfigMap', '\tdata: {}') })],
  ['is a namespace', stack({ manifests: manifest('Namespace') })],
  ['names a namespace', stack({ manifests: manifest('Service', '  namespace: b') })],
  ['spec.secrets', stack({ manifests: manifest('Secret') })],
  [
    'more than 700000',
    stack({ chart: { ...chart, values: { a: '$(A)'.repeat(1000) } }, values: { A: 'x'.repeat(4096) } }),
  ],
])('a SiteStack is refused with "%s"', (message, refused) => {
  expect(stackErrors(refused)[0]?.message).toContain(message)
})

test('the digest is the same as in earlier releases, so that upgrading Skein starts no rollout', () => {
  expect(new StackRenderer(stack({ chart: { ...chart, values: { a: 1 } } })).render('lyon').digest).toBe(
    '48af70ecc911551fa7e61e0e0cf793a7',
  )
})
