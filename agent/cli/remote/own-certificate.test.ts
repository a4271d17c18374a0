import { expect, test } from 'bun:test'
import { parse } from 'yaml'
import { withIssued } from './own-certificate.ts'

const merged = `# my clusters
users: [{ name: other, user: { token: t } }, { name: me, user: { client-key: me.key, client-certificate: me.crt } }]
clusters:
  - { name: other, cluster: { certificate-authority-data: foreign } }
  - { name: shop, cluster: { server: s, certificate-authority: old.crt } }
  - { name: site, cluster: { certificate-authority-data: old } }
contexts:
  - { name: other, context: { user: other, cluster: other } }
  - { name: shop, context: { user: me, cluster: shop } }
  - { name: site, context: { user: me, cluster: site } }
extensions: [{ name: skein-connect, extension: { seed: old } }]`
const issued = `
users:
  - user:
      client-key-data: key
      extensions: [{ extension: { seed: new, directory: { nodes: [{ name: a }, { name: stolen }] } } }]
clusters: [{ cluster: { server: ignored, certificate-authority-data: new } }]`

test('a merged kubeconfig loses the old key, the old CA and the stolen node, and keeps everything else', () => {
  const text = withIssued(merged, 'shop', issued, ({ name }) => name !== 'stolen')
  expect(text).not.toMatch(/old|stolen|me\.key/)
  expect(text).toContain('# my clusters')
  const ca = (value: string) => ({ 'certificate-authority-data': value })
  expect(parse(text)).toMatchObject({
    users: [{ user: { token: 't' } }, { user: { 'client-key-data': 'key' } }],
    clusters: [{ cluster: ca('foreign') }, { cluster: { server: 's', ...ca('new') } }, { cluster: ca('new') }],
  })
})

test('a context in another file is refused, because its CA would stay', () => {
  expect(() => withIssued(merged, 'elsewhere', issued, () => true)).toThrow('several files')
})

test("a renewal keeps the user's other extensions, and another user's profile at the top level", () => {
  const ofUser = 'extensions: [{ name: theirs }, { name: skein-connect, extension: { seed: mine } }]'
  const text = withIssued(merged.replace('client-key: me.key', ofUser), 'shop', issued, () => true)
  expect(parse(text)).toMatchObject({
    users: [{}, { user: { extensions: [{ name: 'theirs' }, { extension: { seed: 'new' } }] } }],
    extensions: [{ extension: { seed: 'old' } }],
  })
})
