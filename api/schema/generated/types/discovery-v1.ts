// Made by scripts/generate from the Kubernetes 1.37 API types. Do not edit.
import type { ObjectReference } from './core-v1.ts'
import type { ListMeta, ObjectMeta } from './meta-v1.ts'

/** Endpoint represents a single logical "backend" implementing a service. */
export interface Endpoint {
  /** addresses of this endpoint. */
  addresses: string[]
  /** conditions contains information about the current status of the endpoint. */
  conditions?: EndpointConditions
  /** hostname of this endpoint. */
  hostname?: string
  /** targetRef is a reference to a Kubernetes object that represents this endpoint. */
  targetRef?: ObjectReference
  /** deprecatedTopology contains topology information part of the v1beta1 API. */
  deprecatedTopology?: Record<string, string>
  /** nodeName represents the name of the Node hosting this endpoint. */
  nodeName?: string
  /** zone is the name of the Zone this endpoint exists in. */
  zone?: string
  /** hints contains information associated with how an endpoint should be consumed. */
  hints?: EndpointHints
}

/** EndpointConditions represents the current condition of an endpoint. */
export interface EndpointConditions {
  /** ready indicates that this endpoint is ready to receive traffic, according to whatever system is managing the endpoint. */
  ready?: boolean
  /** serving indicates that this endpoint is able to receive traffic, according to whatever system is managing the endpoint. */
  serving?: boolean
  /** terminating indicates that this endpoint is terminating. */
  terminating?: boolean
}

/** EndpointHints provides hints describing how an endpoint should be consumed. */
export interface EndpointHints {
  /** forZones indicates the zone(s) this endpoint should be consumed by when using topology aware routing. */
  forZones?: ForZone[]
  /** forNodes indicates the node(s) this endpoint should be consumed by when using topology aware routing. */
  forNodes?: ForNode[]
}

/** EndpointPort represents a Port used by an EndpointSlice */
export interface EndpointPort {
  /** name represents the name of this port. */
  name?: string
  /** protocol represents the IP protocol for this port. */
  protocol?: string
  /** port represents the port number of the endpoint. */
  port?: number
  /** The application protocol for this port. */
  appProtocol?: string
}

/** EndpointSlice represents a set of service endpoints. */
export interface EndpointSlice {
  apiVersion?: 'discovery.k8s.io/v1'
  kind?: 'EndpointSlice'
  /** Standard object's metadata. */
  metadata?: ObjectMeta
  /** addressType specifies the type of address carried by this EndpointSlice. */
  addressType: string
  /** endpoints is a list of unique endpoints in this slice. */
  endpoints?: Endpoint[]
  /** ports specifies the list of network ports exposed by each endpoint in this slice. */
  ports?: EndpointPort[]
}

/** EndpointSliceList represents a list of endpoint slices */
export interface EndpointSliceList {
  apiVersion?: 'discovery.k8s.io/v1'
  kind?: 'EndpointSliceList'
  /** Standard list metadata. */
  metadata?: ListMeta
  /** items is the list of endpoint slices */
  items: EndpointSlice[]
}

/** ForNode provides information about which nodes should consume this endpoint. */
export interface ForNode {
  /** name represents the name of the node. */
  name: string
}

/** ForZone provides information about which zones should consume this endpoint. */
export interface ForZone {
  /** name represents the name of the zone. */
  name: string
}
