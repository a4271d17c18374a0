import { expect, test } from 'bun:test'
import type { SiteStackSpec } from './shared/stack.ts'
import { fitName, StackRenderer } from './stack-render.ts'
import { stackErrors } from './stack-validation.ts'

const stack = (spec: SiteStackSpec, name = 'shop') => ({ metadata: { name }, spec })
const manifest = (kind: string, more = '') => `apiVersion: v1\nkind: ${kind}\nmetadata:\n  name: a\n${more}`
const chart = { content: 'H4sI' }

test.each(['007', 'true', '"\nkind: Pod', '{{ fail }}', '$(SKEIN_SITE)', '$&'])("a site's value %j stays text", (A) => {
  const manifests = manifest('ConfigMap', 'data:\n  a: $(A)\n  b: $$(A) $(B) $(constructor) $(SKEIN_SITE)')
  const { spec } = new StackRenderer(stack({ manifests, values: { A: '' } })).render('lyon', { A, B: 'undeclared' })
  expect(JSON.parse(spec.valuesContent!).objects[0].data).toEqual({ a: A, b: '$(A) $(B) $(constructor) lyon' })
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
  ['cluster-scoped', stack({ manifests: manifest('PersistentVolume') })],
  ['names a namespace', stack({ manifests: manifest('Service', '  namespace: b') })],
  ['spec.secrets', stack({ manifests: manifest('Secret') })],
  [
    'more than 700000',
    stack({ chart: { ...chart, values: { a: '$(A)'.repeat(1000) } }, values: { A: 'x'.repeat(4096) } }),
  ],
])('a SiteStack is refused with "%s"', (message, refused) => {
  expect(stackErrors(refused)[0]?.message).toContain(message)
})

test('the digest is the same as in release 0.4.0, so that upgrading Skein starts no rollout', () => {
  expect(new StackRenderer(stack({ chart: { ...chart, values: { a: 1 } } })).render('lyon').digest).toBe(
    '48af70ecc911551fa7e61e0e0cf793a7',
  )
})
