// Made by scripts/generate from the Kubernetes 1.37 API types. Do not edit.
import type { Condition, ListMeta, ObjectMeta } from './meta-v1.ts'

/** CertificateSigningRequest objects provide a mechanism to obtain x509 certificates by submitting a certificate signing request, and having it asynchronously approved and issued. */
export interface CertificateSigningRequest {
  apiVersion?: 'certificates.k8s.io/v1'
  kind?: 'CertificateSigningRequest'
  metadata?: ObjectMeta
  /** spec contains the certificate request, and is immutable after creation. */
  spec: CertificateSigningRequestSpec
  /** status contains information about whether the request is approved or denied, and the certificate issued by the signer, or the failure condition indicating signer failure. */
  status?: CertificateSigningRequestStatus
}

/** CertificateSigningRequestCondition describes a condition of a CertificateSigningRequest object */
export interface CertificateSigningRequestCondition {
  /** type of the condition. */
  type: string
  /** status of the condition, one of True, False, Unknown. */
  status: string
  /** reason indicates a brief reason for the request state */
  reason?: string
  /** message contains a human readable message with details about the request state */
  message?: string
  /** lastUpdateTime is the time of the last update to this condition */
  lastUpdateTime?: string
  /** lastTransitionTime is the time the condition last transitioned from one status to another. */
  lastTransitionTime?: string
}

/** CertificateSigningRequestList is a collection of CertificateSigningRequest objects */
export interface CertificateSigningRequestList {
  apiVersion?: 'certificates.k8s.io/v1'
  kind?: 'CertificateSigningRequestList'
  metadata?: ListMeta
  /** items is a collection of CertificateSigningRequest objects */
  items: CertificateSigningRequest[]
}

/** CertificateSigningRequestSpec contains the certificate request. */
export interface CertificateSigningRequestSpec {
  /** request contains an x509 certificate signing request encoded in a "CERTIFICATE REQUEST" PEM block. */
  request: string
  /** signerName indicates the requested signer, and is a qualified name. */
  signerName: string
  /** expirationSeconds is the requested duration of validity of the issued certificate. */
  expirationSeconds?: number
  /** usages specifies a set of key usages requested in the issued certificate. */
  usages?: string[]
  /** username contains the name of the user that created the CertificateSigningRequest. */
  username?: string
  /** uid contains the uid of the user that created the CertificateSigningRequest. */
  uid?: string
  /** groups contains group membership of the user that created the CertificateSigningRequest. */
  groups?: string[]
  /** extra contains extra attributes of the user that created the CertificateSigningRequest. */
  extra?: Record<string, string[]>
}

/** CertificateSigningRequestStatus contains conditions used to indicate approved/denied/failed status of the request, and the issued certificate. */
export interface CertificateSigningRequestStatus {
  /** conditions applied to the request. */
  conditions?: CertificateSigningRequestCondition[]
  /** certificate is populated with an issued certificate by the signer after an Approved condition is present. */
  certificate?: string
}

/** ClusterTrustBundle is a cluster-scoped container for X.509 trust anchors (root certificates). */
export interface ClusterTrustBundle {
  apiVersion?: 'certificates.k8s.io/v1'
  kind?: 'ClusterTrustBundle'
  /** metadata contains the object metadata. */
  metadata?: ObjectMeta
  /** spec contains the signer (if any) and trust anchors. */
  spec: ClusterTrustBundleSpec
}

/** ClusterTrustBundleList is a collection of ClusterTrustBundle objects */
export interface ClusterTrustBundleList {
  apiVersion?: 'certificates.k8s.io/v1'
  kind?: 'ClusterTrustBundleList'
  /** metadata contains the list metadata. */
  metadata?: ListMeta
  /** items is a collection of ClusterTrustBundle objects */
  items: ClusterTrustBundle[]
}

/** ClusterTrustBundleSpec contains the signer and trust anchors. */
export interface ClusterTrustBundleSpec {
  /** signerName indicates the associated signer, if any. */
  signerName?: string
  /** trustBundle contains the individual X.509 trust anchors for this bundle, as PEM bundle of PEM-wrapped, DER-formatted X.509 certificates. */
  trustBundle: string
}

/** PodCertificateRequest encodes a pod requesting a certificate from a given signer. */
export interface PodCertificateRequest {
  apiVersion?: 'certificates.k8s.io/v1'
  kind?: 'PodCertificateRequest'
  /** metadata contains the object metadata. */
  metadata?: ObjectMeta
  /** spec contains the details about the certificate being requested. */
  spec: PodCertificateRequestSpec
  /** status contains the issued certificate, and a standard set of conditions. */
  status?: PodCertificateRequestStatus
}

/** PodCertificateRequestList is a collection of PodCertificateRequest objects */
export interface PodCertificateRequestList {
  apiVersion?: 'certificates.k8s.io/v1'
  kind?: 'PodCertificateRequestList'
  /** metadata contains the list metadata. */
  metadata?: ListMeta
  /** items is a collection of PodCertificateRequest objects */
  items: PodCertificateRequest[]
}

/** PodCertificateRequestSpec describes the certificate request. */
export interface PodCertificateRequestSpec {
  /** signerName indicates the requested signer. */
  signerName: string
  /** podName is the name of the pod into which the certificate will be mounted. */
  podName: string
  /** podUID is the UID of the pod into which the certificate will be mounted. */
  podUID: string
  /** serviceAccountName is the name of the service account the pod is running as. */
  serviceAccountName: string
  /** serviceAccountUID is the UID of the service account the pod is running as. */
  serviceAccountUID: string
  /** nodeName is the name of the node the pod is assigned to. */
  nodeName: string
  /** nodeUID is the UID of the node the pod is assigned to. */
  nodeUID: string
  /** maxExpirationSeconds is the maximum lifetime permitted for the certificate. */
  maxExpirationSeconds?: number
  /** A PKCS#10 certificate signing request (DER-serialized) generated by Kubelet using the subject private key. */
  stubPKCS10Request: string
  /** unverifiedUserAnnotations allow pod authors to pass additional information to the signer implementation. */
  unverifiedUserAnnotations?: Record<string, string>
}

/** PodCertificateRequestStatus describes the status of the request, and holds the certificate data if the request is issued. */
export interface PodCertificateRequestStatus {
  /** conditions applied to the request. */
  conditions?: Condition[]
  /** certificateChain is populated with an issued certificate by the signer. */
  certificateChain?: string
  /** notBefore is the time at which the certificate becomes valid. */
  notBefore?: string
  /** beginRefreshAt is the time at which the kubelet should begin trying to refresh the certificate. */
  beginRefreshAt?: string
  /** notAfter is the time at which the certificate expires. */
  notAfter?: string
}
