import { afterAll, beforeAll, expect, test } from 'bun:test'
import { X509Certificate } from 'node:crypto'
import { join } from 'node:path'
import { Lab } from '../lab/lab.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { type Helm, helmOn } from './helm.ts'
import { writeProgramImage } from './images.ts'
import { builtProgram, moduleFolder } from './programs.ts'

const parts = ['controller', 'webhook', 'cainjector', 'startupapicheck']

let lab: Lab
let server: Server
let helm: Helm
let chart: string

beforeAll(async () => {
  lab = await Lab.forTest('certs')
  server = await lab.server('own', { flags: ['--dht', 'none'], images: ['busybox'] })
  const program = await builtProgram('./certmanager')
  chart = join(await moduleFolder('github.com/cert-manager/cert-manager'), 'deploy/charts/cert-manager')
  // Under the names that the chart asks for.
  for (const part of parts) {
    const name = `quay.io/jetstack/cert-manager-${part}:v0.0.0`
    writeProgramImage(join(server.dataDirectory, 'images'), { name, program, words: [part] })
  }
  helm = await helmOn(server)
  await server.up()
}, 3 * 3600_000)
afterAll(() => lab?.close(), 300_000)

const kubectl = (...args: string[]) => server.kubectl(args)
const apply = (...objects: object[]) => server.kubectl(['apply', '-f', '-'], { stdin: manifest(...objects) })
const apiVersion = 'cert-manager.io/v1'
const ready = (what: string) => kubectl('wait', '--for=condition=Ready', what, '--timeout=200s')

const certificate = (name: string, spec: object) => ({
  apiVersion,
  kind: 'Certificate',
  metadata: { name },
  spec: { secretName: name, privateKey: { algorithm: 'ECDSA' }, ...spec },
})

async function issued(name: string): Promise<X509Certificate> {
  const text = await kubectl('get', 'secret', name, '-o', 'jsonpath={.data.tls\\.crt}')
  return new X509Certificate(Buffer.from(text, 'base64'))
}

test('cert-manager is installed by its chart, issues certificates, renews them, and goes without a trace', async () => {
  const begin = performance.now()
  const place = ['--namespace', 'cert-manager', '--create-namespace']
  await helm('install', 'cert-manager', chart, ...place, '--set', 'crds.enabled=true,crds.keep=false', '--wait')
  const installed = performance.now()

  // As its documentation begins: an issuer that signs itself, an authority by it, and an issuer by that authority.
  await apply(
    { apiVersion, kind: 'ClusterIssuer', metadata: { name: 'own' }, spec: { selfSigned: {} } },
    certificate('authority', {
      isCA: true,
      commonName: 'authority',
      issuerRef: { name: 'own', kind: 'ClusterIssuer' },
    }),
    { apiVersion, kind: 'Issuer', metadata: { name: 'authority' }, spec: { ca: { secretName: 'authority' } } },
    certificate('web', { dnsNames: ['web.example.com'], issuerRef: { name: 'authority' } }),
  )
  await ready('certificate/web')
  const [seconds, wait] = [begin, installed].map((since) => ((performance.now() - since) / 1000).toFixed(1))
  console.log(`from helm install to a certificate: ${seconds} s; from the certificate's definition: ${wait} s`)
  const [authority, web] = [await issued('authority'), await issued('web')]
  expect([web.subjectAltName, web.verify(authority.publicKey)]).toEqual(['DNS:web.example.com', true])

  const wrong = apply(certificate('wrong', { issuerRef: { name: 'authority' } })).catch(String)
  expect(await wrong).toContain('admission webhook "webhook.cert-manager.io" denied the request')

  // Its last ten minutes of an hour begin at once: it is renewed again and again.
  const short = { dnsNames: ['short.example.com'], issuerRef: { name: 'authority' }, duration: '1h' }
  await apply(certificate('short', { ...short, renewBefore: '59m50s' }))
  await ready('certificate/short')
  const { serialNumber } = await issued('short')
  await until('it is renewed', async () => (await issued('short')).serialNumber !== serialNumber, 200_000)

  await helm('uninstall', 'cert-manager', '--namespace', 'cert-manager', '--wait')
  await kubectl('delete', 'namespace', 'cert-manager', '--timeout=200s')
  const kinds = 'crd,clusterroles,clusterrolebindings,mutatingwebhookconfigurations,validatingwebhookconfigurations'
  expect(await kubectl('get', `${kinds},apiservices,roles`, '-A', '-o', 'name')).not.toContain('cert-manager')
  // Secrets with certificates are the user's.
  await issued('web')
}, 1200_000)
