import type { KubernetesObject } from './object.ts'

/** On a Node: those of its flags that should be the same on all nodes, such as `encrypt=always,disable=traefik`. */
export const sharedFlagsAnnotation = 'skein.local/shared-flags'

export const alwaysEncrypts = ({ metadata }: KubernetesObject): boolean =>
  metadata?.annotations?.[sharedFlagsAnnotation]?.split(',').includes('encrypt=always') === true
