import { noPodStreams, startTestServer, type TestServer } from '../../../../test/kubectl/test-server.ts'
import type { KubernetesObject } from '../../../object/object.ts'
import { endpointslices, pods, services } from '../../../schema/generated/resources.ts'
import { startWebhookServer, type WebhookServer } from '../../../webhook/test/webhook-server.ts'

/** An AdmissionReview as a webhook gets it. */
export interface Review {
  apiVersion: string
  kind: string
  request: {
    uid: string
    operation: string
    kind: object
    resource: object
    name?: string
    namespace?: string
    object: (KubernetesObject & Record<string, unknown>) | null
    oldObject: (KubernetesObject & Record<string, unknown>) | null
    [field: string]: unknown
  }
}

export interface HookedServer {
  test: TestServer
  hook: WebhookServer
  /** Has the webhook answer each review; `answer` by `allow` or `deny`. */
  answers(respond: (review: Review, path: string) => unknown): void
  /** As the admin, over HTTP; the answer's body and its warnings. */
  send(method: string, path: string, body?: object, type?: string): Promise<Answered>
  configure(kind: 'Mutating' | 'Validating', name: string, webhooks: object[]): Promise<void>
  /** Removes all configurations, and what was asked. */
  clear(): Promise<void>
  stop(): Promise<void>
}

export interface Answered {
  status: number
  // biome-ignore lint/suspicious/noExplicitAny: tests look at whatever there is
  body: any
  warnings: string[]
}

export const allow = ({ apiVersion, request }: Review, more: object = {}) => ({
  apiVersion,
  kind: 'AdmissionReview',
  response: { uid: request.uid, allowed: true, ...more },
})

export const deny = (review: Review, status?: object) =>
  allow(review, { allowed: false, ...(status ? { status } : {}) })

export const patch = (review: Review, operations: object[]) =>
  allow(review, { patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(operations)).toString('base64') })

/** An API server, and a webhook behind the service `hook` of its namespace `default`, in a pod as far as anybody can tell. */
export async function startHookedServer(): Promise<HookedServer> {
  const hook = await startWebhookServer()
  const portForward = () => hook.dial('default', 'hook', 443)
  const test = await startTestServer({ podStreams: { ...noPodStreams, portForward } })
  await runHook(test)
  const send: HookedServer['send'] = async (method, path, body, type = 'application/json') => {
    const init = body ? { body: JSON.stringify(body), headers: { 'content-type': type } } : {}
    const response = await test.fetch(path, { method, ...init })
    const warnings = (response.headers.get('warning') ?? '').split(/, (?=299 )/).filter(Boolean)
    return { status: response.status, body: await response.json(), warnings }
  }
  const configurations = '/apis/admissionregistration.k8s.io/v1'
  return {
    test,
    hook,
    send,
    answers: (respond) => hook.answers((review, path) => respond(review as Review, path)),
    async configure(kind, name, webhooks) {
      const path = `${configurations}/${kind.toLowerCase()}webhookconfigurations`
      const made = await send('POST', path, {
        metadata: { name },
        webhooks: webhooks.map((one) => ({ ...common, ...one })),
      })
      if (made.status !== 201) throw new Error(JSON.stringify(made.body))
    },
    async clear() {
      for (const kind of ['mutating', 'validating']) {
        await send('DELETE', `${configurations}/${kind}webhookconfigurations`)
      }
      hook.reset()
    },
    async stop() {
      await test.stop()
      await hook.stop()
    },
  }
}

const common = { name: 'hook.example.com', sideEffects: 'None', admissionReviewVersions: ['v1'] }

async function runHook({ client }: TestServer): Promise<void> {
  const labels = { app: 'hook' }
  await client.resource(services, 'default').create({
    metadata: { name: 'hook' },
    spec: { selector: labels, ports: [{ port: 443, targetPort: 8443 }] },
  })
  const inDefault = client.resource(pods, 'default')
  const pod = await inDefault.create({
    metadata: { name: 'hook', labels },
    spec: { nodeName: 'n', containers: [{ name: 'main', image: 'i' }] },
  })
  await inDefault.updateStatus({ ...pod, status: { podIP: '10.42.0.9', podIPs: [{ ip: '10.42.0.9' }] } })
  await client.resource(endpointslices, 'default').create({
    metadata: { name: 'hook-1', labels: { 'kubernetes.io/service-name': 'hook' } },
    addressType: 'IPv4',
    ports: [{ name: '', port: 8443, protocol: 'TCP' }],
    endpoints: [{ addresses: ['10.42.0.9'], conditions: { ready: true }, targetRef: { kind: 'Pod', name: 'hook' } }],
  })
}

/** Rules for what most tests write. */
export const onConfigMaps = (...operations: string[]) => [
  { operations, apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] },
]
