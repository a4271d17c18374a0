import type { APIService } from '../../../api/schema/generated/types/apiregistration-v1.ts'
import type { CertificateSigningRequest } from '../../../api/schema/generated/types/certificates-v1.ts'
import type { NamespaceContent } from '../controller/namespace/content.ts'

/** Somebody who asks for a certificate, as the API server wrote it down. */
export interface Requester {
  name: string
  groups: string[]
}

export interface RequestedSubject {
  commonName: string
  organizations: string[]
  /** Other names, by their kind: `dns`, `ip`, `email`, `url`. */
  names: { type: string; value: string }[]
}

/** What loops have done by who holds the cluster's keys and knows the way to its API servers. */
export interface ClusterAuthority {
  /** Of certificates by which API servers show servers of extensions who they are: the authority, PEM, and the name in them. */
  frontProxy(): Promise<{ caPem: string; name: string }>
  /** What is wrong with the server that an APIService names; undefined: it answers. */
  probe(service: APIService): Promise<string | undefined>
  /**
   * Has the servers of extensions delete what they keep in a namespace, and says what is left there. `unknown`: group-versions
   * whose server could not be asked.
   */
  clearNamespace(namespace: string): Promise<{ left: NamespaceContent; unknown: string[] }>
  /**
   * What the server of a metrics API answers to a GET of `path` below the first of these versions that there is. Undefined:
   * no APIService names one. Rejects with the server's own words.
   */
  readMetrics(question: { group: string; versions: readonly string[]; path: string }): Promise<unknown>
  /** Throws for what is no request. */
  subjectOf(requestPem: string): RequestedSubject
  sign(requestPem: string, usages: readonly string[], lifetimeMs: number): Promise<string>
  /** Whether a server of this release wrote down who asks; those of earlier ones stored what the request said of that. */
  isRequesterProven(request: CertificateSigningRequest): Promise<boolean>
  /** Whether roles let him create this subresource of certificate requests: then his request needs no person's approval. */
  mayRequest(requester: Requester, subresource: string): boolean
}
