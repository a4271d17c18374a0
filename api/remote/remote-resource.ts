import { edgeReads } from '../auth/node/edge-rules.ts'
import type {
  DeleteOptions,
  ListOptions,
  ObjectList,
  PatchOptions,
  ReadOptions,
  ResourceClient,
  WatchEvent,
  WatchOptions,
  WriteOptions,
} from '../client/client.ts'
import { fieldManagerOf } from '../client/field-manager.ts'
import { isReason } from '../object/api-error.ts'
import type { KubernetesObject } from '../object/object.ts'
import type { ResourceRef } from '../object/resource-ref.ts'
import { badRequest, forbidden, notFound, qualifiedResource } from '../object/status.ts'
import type { TokenRequest } from '../schema/generated/types/authentication-v1.ts'
import type { Scale } from '../schema/generated/types/autoscaling-v1.ts'
import type { PeerConnection } from './peer-connection.ts'
import type { PodTokens } from './pod-tokens.ts'
import type { Replica } from './replica.ts'
import { requestPath } from './request-path.ts'

export interface RemoteParts {
  nodeName: string
  replica: Replica
  connection: PeerConnection
  tokens: PodTokens
  /** Resolves once the replica has a state. An empty list before that would make the worker remove its pods. */
  loaded: Promise<void>
}

const patchTypes: Record<PatchOptions['type'], string> = {
  json: 'application/json-patch+json',
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
}

/** Reads from the replica, and sends other requests to the peer. An object that the node may not see is NotFound. */
export class RemoteResource<T extends KubernetesObject> implements ResourceClient<T> {
  readonly #resource: string
  readonly #isReplicated: boolean

  constructor(
    private readonly parts: RemoteParts,
    private readonly ref: ResourceRef<T>,
    private readonly namespace: string | undefined,
  ) {
    this.#resource = qualifiedResource(ref)
    this.#isReplicated = Object.hasOwn(edgeReads, this.#resource)
  }

  async get(name: string, options: ReadOptions = {}): Promise<T> {
    if (!this.#isReplicated) return await this.#request('GET', name)
    await this.#catchUp(options)
    const object = this.parts.replica.get(this.#resource, this.#namespaceOf(), name)
    if (!object) throw notFound(this.ref, name)
    return object as unknown as T
  }

  async list(options: ListOptions = {}): Promise<ObjectList<T>> {
    await this.#catchUp(options)
    return this.parts.replica.list(this.#resource, {
      ...options,
      namespace: this.namespace,
    }) as unknown as ObjectList<T>
  }

  async *watch(options: WatchOptions = {}): AsyncGenerator<WatchEvent<T>> {
    await this.#catchUp(options)
    const events = this.parts.replica.watch(this.#resource, { ...options, namespace: this.namespace })
    yield* events as unknown as AsyncIterable<WatchEvent<T>>
  }

  create(object: T, options?: WriteOptions): Promise<T> {
    return this.#request('POST', '', '', object, options)
  }

  update(object: T, options?: WriteOptions): Promise<T> {
    return this.#request('PUT', object.metadata?.name, '', object, options)
  }

  updateStatus(object: T, options?: WriteOptions): Promise<T> {
    return this.#request('PUT', object.metadata?.name, 'status', object, options)
  }

  patch(name: string, patch: unknown, options: PatchOptions, subresource = ''): Promise<T> {
    return this.#request('PATCH', name, subresource, patch as object, options)
  }

  async delete(name: string, options: DeleteOptions = {}): Promise<void> {
    const { gracePeriodSeconds, propagationPolicy, preconditions, dryRun } = options
    const body = {
      kind: 'DeleteOptions',
      apiVersion: 'v1',
      gracePeriodSeconds,
      propagationPolicy,
      preconditions,
      dryRun: dryRun ? ['All'] : undefined,
    }
    await this.#request('DELETE', name, '', body)
  }

  async createSubresource<B extends KubernetesObject, R extends KubernetesObject = B>(
    name: string,
    subresource: string,
    body: B,
    options?: WriteOptions,
  ): Promise<R> {
    const send = <Response>() => this.#request<Response>('POST', name, subresource, body, options)
    if (subresource !== 'token') return await send<R>()
    return (await this.parts.tokens.orSaved(body as unknown as TokenRequest, send())) as unknown as R
  }

  getScale(name: string): Promise<Scale> {
    return this.#request('GET', name, 'scale')
  }

  updateScale(scale: Scale, options?: WriteOptions): Promise<Scale> {
    return this.#request('PUT', scale.metadata?.name, 'scale', scale, options)
  }

  async #catchUp({ resourceVersion }: ReadOptions): Promise<void> {
    if (!this.#isReplicated) throw forbidden(this.ref, '', 'edge nodes may not list or watch this resource')
    await (resourceVersion ? this.parts.loaded : this.parts.connection.call({ type: 'barrier' }))
  }

  async #request<R>(
    method: string,
    name = '',
    subresource = '',
    body?: KubernetesObject,
    options: Partial<PatchOptions> = {},
  ): Promise<R> {
    const { connection, nodeName } = this.parts
    const namespace = this.#namespaceOf(body)
    const query = new URLSearchParams({
      fieldManager: options.fieldManager ?? fieldManagerOf(`system:node:${nodeName}`),
    })
    if (options.dryRun) query.set('dryRun', 'All')
    if (options.force) query.set('force', 'true')
    const path = `${requestPath(this.ref, namespace, name, subresource)}?${query}`
    try {
      return (await connection.call({
        type: 'request',
        method,
        path,
        body,
        contentType: options.type && patchTypes[options.type],
      })) as R
    } catch (error) {
      // The authorizer refuses a deleted pod like any other that is not on this node. Callers stop retrying at NotFound.
      if (isReason(error, 'Forbidden') && name && (await this.#isGone(namespace, name))) throw notFound(this.ref, name)
      throw error
    }
  }

  async #isGone(namespace: string, name: string): Promise<boolean> {
    if (!this.#isReplicated) return false
    await this.#catchUp({})
    const { replica, nodeName } = this.parts
    const object = replica.get(this.#resource, namespace, name)
    return !object || (object.spec?.nodeName ?? nodeName) !== nodeName
  }

  #namespaceOf(object?: KubernetesObject): string {
    if (!this.ref.namespaced) return ''
    const namespace = this.namespace ?? object?.metadata?.namespace
    if (!namespace) throw badRequest(`a namespace is required to name one of ${this.ref.resource}`)
    return namespace
  }
}
