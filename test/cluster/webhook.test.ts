import { afterAll, beforeAll, expect, test } from 'bun:test'
import { createCa, issueCertificate } from '../../mesh/identity/certificate.ts'
import { Lab } from '../lab/lab.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

let lab: Lab
let server: Server

beforeAll(async () => {
  lab = await Lab.forTest('webhook')
  server = await lab.publicServer('s1', 1, { images: ['python', 'busybox'] })
  await server.up()
}, 300_000)

afterAll(async () => {
  await lab?.close()
}, 300_000)

const kubectl = (...args: string[]) => server.kubectl(args)
const apply = (...objects: object[]) => server.kubectl(['apply', '-f', '-'], { stdin: manifest(...objects) })

/** Labels whatever it is asked about. */
const program = `
import base64, json, ssl
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

class Hook(BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers['Content-Length'])))
        request = review.pop('request')
        labels = {**request['object']['metadata'].get('labels', {}), 'hooked': 'yes'}
        patch = json.dumps([{'op': 'add', 'path': '/metadata/labels', 'value': labels}]).encode()
        review['response'] = {'uid': request['uid'], 'allowed': True, 'patchType': 'JSONPatch',
                              'patch': base64.b64encode(patch).decode()}
        body = json.dumps(review).encode()
        self.send_response(200)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain('/certificate/tls.crt', '/certificate/tls.key')
server = ThreadingHTTPServer(('', 8443), Hook)
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
`

async function installWebhook(): Promise<void> {
  const nowMs = Date.now()
  const lifetimeMs = 24 * 3600_000
  const authority = await createCa('webhook', nowMs, lifetimeMs)
  const { certificatePem, keyPem } = await issueCertificate(authority, {
    commonName: 'hook',
    dnsNames: ['hook.hooks.svc'],
    uses: ['server'],
    nowMs,
    lifetimeMs,
  })
  const labels = { app: 'hook' }
  const metadata = { name: 'hook', namespace: 'hooks' }
  const container = {
    name: 'main',
    image: 'skein.local/python:1',
    command: ['python3', '-c', program],
    volumeMounts: [{ name: 'certificate', mountPath: '/certificate' }],
    readinessProbe: { tcpSocket: { port: 8443 } },
  }
  const spec = { containers: [container], volumes: [{ name: 'certificate', secret: { secretName: 'hook' } }] }
  await apply(
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'hooks' } },
    { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { 'tls.crt': certificatePem, 'tls.key': keyPem } },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { selector: labels, ports: [{ port: 443, targetPort: 8443 }] },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    },
  )
  await kubectl('rollout', 'status', 'deploy/hook', '-n', 'hooks', '--timeout=150s')
  const webhook = {
    name: 'hook.example.com',
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    timeoutSeconds: 5,
    clientConfig: {
      service: { namespace: 'hooks', name: 'hook', path: '/label' },
      caBundle: Buffer.from(authority.certificatePem).toString('base64'),
    },
    rules: [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps', 'pods'] }],
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'default' } },
  }
  await apply({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'MutatingWebhookConfiguration',
    metadata: { name: 'hook' },
    webhooks: [webhook],
  })
}

test('a webhook in a pod changes what people and loops create; when it is gone, that is refused until it is taken away', async () => {
  await installWebhook()
  await kubectl('create', 'configmap', 'first')
  expect(await kubectl('get', 'configmap', 'first', '-o', 'jsonpath={.metadata.labels.hooked}')).toBe('yes')
  await kubectl('create', 'deployment', 'web', '--image=skein.local/busybox:1', '--', 'sleep', '1000')
  await kubectl('rollout', 'status', 'deploy/web', '--timeout=150s')
  expect(await kubectl('get', 'pods', '-l', 'app=web,hooked=yes', '-o', 'name')).toStartWith('pod/web-')

  await kubectl('scale', 'deploy/hook', '-n', 'hooks', '--replicas=0')
  await kubectl('wait', '--for=delete', 'pod', '-l', 'app=hook', '-n', 'hooks', '--timeout=150s')
  const refused = await kubectl('create', 'configmap', 'second').catch(String)
  expect(refused).toContain('failed calling webhook "hook.example.com"')
  expect(refused).toContain('no endpoints available for service')
  await kubectl('delete', 'pods', '-l', 'app=web', '--wait=false')
  await kubectl('delete', 'mutatingwebhookconfiguration', 'hook')
  await kubectl('create', 'configmap', 'second')
  const ready = () => kubectl('get', 'deploy', 'web', '-o', 'jsonpath={.status.readyReplicas}')
  await until('the deployment has its pod again', async () => (await ready()) === '1')
}, 600_000)
