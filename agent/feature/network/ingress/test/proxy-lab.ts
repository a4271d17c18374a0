import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Client } from '../../../../../api/client/client.ts'
import { closeMemoryApi, type MemoryApi, openMemoryApi } from '../../../../../api/local/test/memory-api.ts'
import {
  configmaps,
  customresourcedefinitions,
  events,
  ingresses,
  namespaces,
  nodes,
  secrets,
  services,
} from '../../../../../api/schema/generated/resources.ts'
import type { Service } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { EndpointSlice } from '../../../../../api/schema/generated/types/discovery-v1.ts'
import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { systemClock } from '../../../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../../../mesh/logger/logger.ts'
import { output, run } from '../../../../../test/lab/command.ts'
import { linkPayload } from '../../../../../test/lab/linked-payload.ts'
import { until, untilEqual } from '../../../../../test/lab/until.ts'
import { Publications } from '../../../../network/ownership/publications.ts'
import { join as connect, Namespace } from '../../../../network/test/namespace.ts'
import { openPayload } from '../../../../payload/payload.ts'
import { gatewayCrds } from '../gateway/crds.ts'
import { programDirectory } from '../haproxy/paths.ts'
import { endProxy } from '../haproxy/processes.ts'
import { IngressWatch } from '../ingress.ts'
import type { IngressOptions } from '../node-proxy.ts'

export const nodeAddress = '10.77.0.1'
/** Of the client, and of the pods, which differ by their ports. */
export const otherAddress = '10.77.0.2'

/** What a pod got. */
export interface Seen {
  pod: string
  path: string
  headers: Record<string, string>
  bodyBytes: number
}

export interface Answer extends Partial<Seen> {
  /** 0: none came. */
  status: number
  answered: Headers
  text: string
}

export interface IngressSketch {
  namespace?: string
  /** `NAME.test` by default. */
  host?: string
  /** Path, its type, Service. */
  paths?: [string, string, string][]
  /** Those without a slash are ingress-nginx's. */
  annotations?: Record<string, string>
  secretName?: string
  className?: string
}

export function ingressOf(name: string, sketch: IngressSketch = {}): Ingress {
  const { namespace = 'default', host = `${name}.test`, paths = [['/', 'Prefix', 'one']], secretName } = sketch
  const annotations = Object.entries(sketch.annotations ?? {}).map(([key, value]) => [
    key.includes('/') ? key : `nginx.ingress.kubernetes.io/${key}`,
    value,
  ])
  const http = {
    paths: paths.map(([path, pathType, name]) => ({
      path,
      pathType,
      backend: { service: { name, port: { number: 80 } } },
    })),
  }
  return {
    metadata: { name, namespace, annotations: Object.fromEntries(annotations) },
    spec: {
      rules: [{ host, http }],
      ...(secretName && { tls: [{ hosts: [host], secretName }] }),
      ...(sketch.className && { ingressClassName: sketch.className }),
    },
  }
}

/** A node's proxy with the real HAProxy and a real API. This thread stays in the node's network until it is closed. */
export class ProxyLab {
  readonly directory = mkdtempSync(join(tmpdir(), 'skein-proxy-'))
  readonly node = new Namespace('proxy')
  readonly other = new Namespace('beside-proxy')
  readonly seen: Seen[] = []
  /** Warnings and errors of the proxy. */
  readonly complaints: string[] = []
  /** The changes of whether the proxy serves. */
  readonly serving: boolean[] = []
  /** The addresses of outside host names. */
  readonly dns = new Map<string, string[]>()
  client!: Client
  watch!: IngressWatch
  options!: IngressOptions
  readonly #leave = this.node.stay()
  readonly #slices = new Map<string, EndpointSlice[]>()
  readonly #pods: Bun.Server<undefined>[] = []
  #sliceChanged = (_key: string) => {}
  #api!: MemoryApi

  /** With the Services `one` and `two`, each of one pod of that name. */
  async open(): Promise<void> {
    connect([this.node, 'eth0', `${nodeAddress}/24`], [this.other, 'eth0', `${otherAddress}/24`])
    this.#api = await openMemoryApi()
    this.client = this.#api.client
    for (const name of ['kube-system', 'other']) await this.client.resource(namespaces).create({ metadata: { name } })
    const status = {
      addresses: [{ type: 'InternalIP', address: nodeAddress }],
      conditions: [{ type: 'Ready', status: 'True' }],
    }
    await this.client.resource(nodes).create({ metadata: { name: 'node-1' }, status })
    const directory = { run: join(this.directory, 'run'), network: join(this.directory, 'network') }
    for (const path of Object.values(directory)) mkdirSync(path)
    const complain = (message: string, fields?: object) => {
      this.complaints.push(message)
      console.error(message, fields ?? '')
    }
    const log = { ...silentLogger, error: complain, warn: complain, child: () => log }
    this.options = {
      client: this.client,
      nodeName: 'node-1',
      serviceCidr: '10.43.0.0/16',
      clusterCidr: '10.42.0.0/16',
      lookUp: async (name) => this.dns.get(name) ?? [],
      reservedPorts: [6443],
      directory,
      clock: systemClock,
      log,
      payload: await openPayload({ directory: await linkPayload(join(this.directory, 'payload')), log }),
      network: {
        publications: new Publications(),
        surroundings: () => ({ avoided: new Map(), siteNodes: new Set() }),
        slices: (key) => this.#slices.get(key) ?? [],
        followServices: (changed) => (this.#sliceChanged = changed),
        admit() {},
        setProxyServing: (isServing) => {
          if (this.serving.at(-1) !== isServing) this.serving.push(isServing)
        },
      },
      makeStandIn: async () => Object.values(await this.certificate('stand-in')).join(''),
    }
    for (const name of ['one', 'two']) await this.service(name, [this.pod(name)])
    this.startAgent()
  }

  startAgent(): void {
    this.watch = new IngressWatch(this.options)
    this.watch.lead(this.options.client.fenced(1))
  }

  /** Answers with what it got, never below /silent, and echoes on a WebSocket. Gives `address:port`. */
  pod(pod: string, tls?: Bun.TLSOptions): string {
    const fetch = async (request: Request, server: Bun.Server<undefined>) => {
      if (server.upgrade(request)) return undefined
      const path = request.url.slice(request.url.indexOf('/', 'https://'.length))
      if (path.startsWith('/silent')) await new Promise((resolve) => request.signal.addEventListener('abort', resolve))
      const bodyBytes = await request.bytes().then(
        ({ length }) => length,
        () => -1,
      )
      this.seen.push({ pod, path, headers: request.headers.toJSON(), bodyBytes })
      return Response.json(this.seen.at(-1))
    }
    const server = this.other.enter(() =>
      Bun.serve({
        hostname: otherAddress,
        port: 0,
        tls,
        idleTimeout: 0,
        fetch,
        websocket: { idleTimeout: 0, message: (socket, text) => void socket.send(text) },
      }),
    )
    this.#pods.push(server)
    return `${otherAddress}:${server.port}`
  }

  async service(name: string, endpoints: string[], { metadata, spec }: Service = {}): Promise<void> {
    const namespace = metadata?.namespace ?? 'default'
    this.setEndpoints(`${namespace}/${name}`, endpoints)
    await this.client
      .resource(services, namespace)
      .create({ metadata: { name, ...metadata }, spec: { ports: [{ port: 80 }], ...(spec ?? { clusterIP: 'None' }) } })
  }

  setEndpoints(key: string, endpoints: string[]): void {
    const slices = endpoints
      .map((endpoint) => endpoint.split(':'))
      .map(([address, port]) => ({
        addressType: 'IPv4',
        ports: [{ port: Number(port) }],
        endpoints: [{ addresses: [address!] }],
      }))
    this.#slices.set(key, slices)
    this.#sliceChanged(key)
  }

  /** @param issuer the host of an earlier certificate; without it the certificate is self-signed */
  async certificate(host: string, key = 'ec -pkeyopt ec_paramgen_curve:P-256', issuer?: string) {
    const [certificate, keyFile] = [join(this.directory, `${host}.crt`), join(this.directory, `${host}.key`)]
    const names = ['-subj', `/CN=${host}`, '-addext', `subjectAltName=DNS:${host}`]
    await output([
      'openssl',
      'req',
      '-x509',
      '-nodes',
      '-newkey',
      ...key.split(' '),
      ...names,
      ...(issuer
        ? ['-CA', join(this.directory, `${issuer}.crt`), '-CAkey', join(this.directory, `${issuer}.key`)]
        : []),
      '-out',
      certificate,
      '-keyout',
      keyFile,
    ])
    return { 'tls.crt': readFileSync(certificate, 'utf8'), 'tls.key': readFileSync(keyFile, 'utf8') }
  }

  /** curl's flags for trusting the certificate that was last made for a host, and no other. */
  trusting(host: string): string[] {
    return ['--cacert', join(this.directory, `${host}.crt`), '--no-insecure']
  }

  async secret(name: string, stringData: Record<string, string>, namespace = 'default'): Promise<void> {
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData }
    await this.client.resource(secrets, namespace).patch(name, secret, { type: 'apply', fieldManager: 'test' })
  }

  async configMap(key: string, data: Record<string, string>): Promise<void> {
    const [namespace, name] = key.split('/')
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data }
    await this.client.resource(configmaps, namespace).patch(name!, object, { type: 'apply', fieldManager: 'test' })
  }

  /** Resolves when it is in force, as its status tells. */
  async ingress(name: string, sketch: IngressSketch = {}): Promise<void> {
    const resource = this.client.resource(ingresses, sketch.namespace ?? 'default')
    await resource.create(ingressOf(name, sketch))
    await until(`${name} has an address`, async () => Boolean((await resource.get(name)).status?.loadBalancer?.ingress))
  }

  /** And establishes them, as the leader would. */
  async defineCrds(crds = gatewayCrds()): Promise<void> {
    const resource = this.client.resource(customresourcedefinitions)
    for (const definition of crds) {
      const made = await resource.create(definition)
      const conditions = [{ type: 'Established', status: 'True' }]
      await resource.updateStatus({ ...made, status: { ...made.status, acceptedNames: made.spec.names, conditions } })
    }
  }

  /** By curl from the other host, where every name leads to the node. */
  async ask(url: string, ...flags: string[]): Promise<Answer> {
    const curl = [
      'curl',
      '-sik',
      '--noproxy',
      '*',
      '--path-as-is',
      '-H',
      'Expect:',
      '--connect-to',
      `::${nodeAddress}:`,
      ...flags,
      url,
    ]
    const { stdout } = await run(['nsenter', `--net=/run/netns/${this.other.name}`, ...curl])
    const [head = '', text = ''] = stdout.split('\r\n\r\n')
    const [first = '', ...lines] = head.split('\r\n')
    const answered = new Headers(
      lines.map((line): [string, string] => [line.split(':')[0]!, line.slice(line.indexOf(':') + 1)]),
    )
    return { status: Number(first.split(' ')[1] ?? 0), answered, text, ...(text.startsWith('{') && JSON.parse(text)) }
  }

  /** The pod that answers, else the status. */
  async who(url: string, ...flags: string[]): Promise<string | number> {
    const { pod, status } = await this.ask(url, ...flags)
    return pod ?? status
  }

  answers(expected: string | number, url: string, ...flags: string[]): Promise<void> {
    return untilEqual(url, () => this.who(url, ...flags), expected)
  }

  /** The message of an event, once there is one. */
  async told(name: string, reason: string): Promise<string> {
    const find = async () =>
      (await this.client.resource(events).list()).items.find(
        (one) => one.involvedObject.name === name && one.reason === reason,
      )
    await until(`${name} is told ${reason}`, async () => (await find()) !== undefined)
    return (await find())!.message!
  }

  /** An open WebSocket through port 80; `echoes` says whether it still works. */
  async webSocket(host: string): Promise<{ echoes(text?: string): Promise<boolean>; close(): void }> {
    const socket = new WebSocket('ws://127.0.0.1/', { headers: { host } })
    const next = (name: 'onopen' | 'onmessage') =>
      new Promise<boolean>((resolve) =>
        Object.assign(socket, { [name]: () => resolve(true), onclose: () => resolve(false) }),
      )
    if (!(await next('onopen'))) throw new Error(`no WebSocket to ${host}`)
    return {
      close: () => socket.close(),
      async echoes(text = 'hello') {
        socket.send(text)
        return socket.readyState === WebSocket.OPEN && next('onmessage')
      },
    }
  }

  async close(): Promise<void> {
    await this.watch?.stop()
    await endProxy(programDirectory(join(this.directory, 'network')))
    for (const pod of this.#pods) void pod.stop(true)
    this.#leave()
    await closeMemoryApi(this.#api)
    for (const namespace of [this.node, this.other]) namespace.remove()
    rmSync(this.directory, { recursive: true })
  }
}
