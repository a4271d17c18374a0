// Made by scripts/generate from the Kubernetes 1.37 API types. Do not edit.
import type { Condition, ListMeta, ObjectMeta } from './meta-v1.ts'

/** Describes a certificate signing request */
export interface CertificateSigningRequest {
  apiVersion?: 'certificates.k8s.io/v1beta1'
  kind?: 'CertificateSigningRequest'
  metadata?: ObjectMeta
  /** spec contains the certificate request, and is immutable after creation. */
  spec: CertificateSigningRequestSpec
  /** Derived information about the request. */
  status?: CertificateSigningRequestStatus
}

export interface CertificateSigningRequestCondition {
  /** type of the condition. */
  type: string
  /** Status of the condition, one of True, False, Unknown. */
  status: string
  /** brief reason for the request state */
  reason?: string
  /** human readable message with details about the request state */
  message?: string
  /** timestamp for the last update to this condition */
  lastUpdateTime?: string
  /** lastTransitionTime is the time the condition last transitioned from one status to another. */
  lastTransitionTime?: string
}

export interface CertificateSigningRequestList {
  apiVersion?: 'certificates.k8s.io/v1beta1'
  kind?: 'CertificateSigningRequestList'
  metadata?: ListMeta
  items: CertificateSigningRequest[]
}

/** CertificateSigningRequestSpec contains the certificate request. */
export interface CertificateSigningRequestSpec {
  /** Base64-encoded PKCS#10 CSR data */
  request: string
  /** Requested signer for the request. */
  signerName?: string
  /** expirationSeconds is the requested duration of validity of the issued certificate. */
  expirationSeconds?: number
  /** allowedUsages specifies a set of usage contexts the key will be valid for. */
  usages?: string[]
  /** Information about the requesting user. */
  username?: string
  /** UID information about the requesting user. */
  uid?: string
  /** Group information about the requesting user. */
  groups?: string[]
  /** Extra information about the requesting user. */
  extra?: Record<string, string[]>
}

export interface CertificateSigningRequestStatus {
  /** Conditions applied to the request, such as approval or denial. */
  conditions?: CertificateSigningRequestCondition[]
  /** If request was approved, the controller will place the issued certificate here. */
  certificate?: string
}

/** ClusterTrustBundle is a cluster-scoped container for X.509 trust anchors (root certificates). */
export interface ClusterTrustBundle {
  apiVersion?: 'certificates.k8s.io/v1beta1'
  kind?: 'ClusterTrustBundle'
  /** metadata contains the object metadata. */
  metadata?: ObjectMeta
  /** spec contains the signer (if any) and trust anchors. */
  spec: ClusterTrustBundleSpec
}

/** ClusterTrustBundleList is a collection of ClusterTrustBundle objects */
export interface ClusterTrustBundleList {
  apiVersion?: 'certificates.k8s.io/v1beta1'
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
  apiVersion?: 'certificates.k8s.io/v1beta1'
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
  apiVersion?: 'certificates.k8s.io/v1beta1'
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
  /** The PKIX-serialized public key the signer will issue the certificate to. */
  pkixPublicKey?: string
  /** A proof that the requesting kubelet holds the private key corresponding to pkixPublicKey. */
  proofOfPossession?: string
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
