import { adminCall, type RequestOf } from '../../../framework/admin-rpc.ts'
import { field } from '../../../framework/request-schema.ts'

export interface PublishedState {
  namespace: string
  /** Such as `ingress/shop`. */
  object: string
  isReached: boolean
  status: string
}

export interface PublishedList {
  /** The public key by which a rendezvous allows this cluster. It is not a secret. */
  key: string
  published: PublishedState[]
}

export const listPublishedCall = adminCall('publish-list').reads().delegable().returns<PublishedList>()

/** Sets the publish annotation of `object` to `as` and waits for the result. Without `as`, it removes the annotation. */
export const setPublishedCall = adminCall('publish-set', {
  object: field.string,
  namespace: field.optional(field.string),
  as: field.optional(field.string),
})
  .logs('object', 'namespace', 'as')
  .returns<PublishedState>()

export type PublishRequest = RequestOf<typeof setPublishedCall>
