import type { KubernetesObject } from '../object/object.ts'

/** An object that may be held as bytes, and parsed on each access. */
export interface LazyObject<T> {
  readonly object: T
  /** Parses only the metadata, without managed fields. Absent if the object is held parsed. */
  briefMetadata?(): KubernetesObject['metadata']
}

/** Stands for an object in a list or watch with `metadataOnly`. */
export class BriefObject<T> implements KubernetesObject {
  readonly metadata: KubernetesObject['metadata']

  constructor(readonly whole: Required<LazyObject<T>>) {
    this.metadata = whole.briefMetadata()
  }
}

/** The most compact form of an object that a list or watch returned. */
export function lazyOf<T extends KubernetesObject>(received: T): LazyObject<T> {
  return received instanceof BriefObject ? received.whole : { object: received }
}

export function briefOf(lazy: LazyObject<KubernetesObject>): KubernetesObject {
  return lazy.briefMetadata ? { metadata: lazy.briefMetadata() } : lazy.object
}
