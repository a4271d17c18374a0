// Made by scripts/generate from the Kubernetes 1.37 API types. Do not edit.
import type { ListMeta, ObjectMeta } from './meta-v1.ts'

/** APIService represents a server for a particular GroupVersion. */
export interface APIService {
  apiVersion?: 'apiregistration.k8s.io/v1'
  kind?: 'APIService'
  /** Standard object's metadata. */
  metadata?: ObjectMeta
  /** Spec contains information for locating and communicating with a server */
  spec?: APIServiceSpec
  /** Status contains derived information about an API server */
  status?: APIServiceStatus
}

/** APIServiceCondition describes the state of an APIService at a particular point */
export interface APIServiceCondition {
  /** Type is the type of the condition. */
  type: string
  /** Status is the status of the condition. */
  status: string
  /** Last time the condition transitioned from one status to another. */
  lastTransitionTime?: string
  /** Unique, one-word, CamelCase reason for the condition's last transition. */
  reason?: string
  /** Human-readable message indicating details about last transition. */
  message?: string
}

/** APIServiceList is a list of APIService objects. */
export interface APIServiceList {
  apiVersion?: 'apiregistration.k8s.io/v1'
  kind?: 'APIServiceList'
  /** Standard list metadata More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#metadata */
  metadata?: ListMeta
  /** Items is the list of APIService */
  items: APIService[]
}

/** APIServiceSpec contains information for locating and communicating with a server. */
export interface APIServiceSpec {
  /** Service is a reference to the service for this API server. */
  service?: ServiceReference
  /** Group is the API group name this server hosts */
  group?: string
  /** Version is the API version this server hosts. */
  version?: string
  /** InsecureSkipTLSVerify disables TLS certificate verification when communicating with this server. */
  insecureSkipTLSVerify?: boolean
  /** CABundle is a PEM encoded CA bundle which will be used to validate an API server's serving certificate. */
  caBundle?: string
  /** GroupPriorityMinimum is the priority this group should have at least. */
  groupPriorityMinimum: number
  /** VersionPriority controls the ordering of this API version inside of its group. */
  versionPriority: number
}

/** APIServiceStatus contains derived information about an API server */
export interface APIServiceStatus {
  /** Current service state of apiService. */
  conditions?: APIServiceCondition[]
}

/** ServiceReference holds a reference to Service.legacy.k8s.io */
export interface ServiceReference {
  /** Namespace is the namespace of the service */
  namespace?: string
  /** Name is the name of the service */
  name?: string
  /** If specified, the port on the service that hosting webhook. */
  port?: number
}
