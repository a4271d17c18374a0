// Made by scripts/generate from the Kubernetes 1.37 API types. Do not edit.
import type { TypedLocalObjectReference } from './core-v1.ts'
import type { Condition, LabelSelector, ListMeta, ObjectMeta } from './meta-v1.ts'

/** HTTPIngressPath associates a path with a backend. */
export interface HTTPIngressPath {
  /** path is matched against the path of an incoming request. */
  path?: string
  /** pathType determines the interpretation of the path matching. */
  pathType: string
  /** backend defines the referenced service endpoint to which the traffic will be forwarded to. */
  backend: IngressBackend
}

/** HTTPIngressRuleValue is a list of http selectors pointing to backends. */
export interface HTTPIngressRuleValue {
  /** paths is a collection of paths that map requests to backends. */
  paths: HTTPIngressPath[]
}

/** IPAddress represents a single IP of a single IP Family. */
export interface IPAddress {
  apiVersion?: 'networking.k8s.io/v1'
  kind?: 'IPAddress'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** spec is the desired state of the IPAddress. */
  spec?: IPAddressSpec
}

/** IPAddressList contains a list of IPAddress. */
export interface IPAddressList {
  apiVersion?: 'networking.k8s.io/v1'
  kind?: 'IPAddressList'
  /** Standard object's metadata. */
  metadata?: ListMeta
  /** items is the list of IPAddresses. */
  items: IPAddress[]
}

/** IPAddressSpec describe the attributes in an IP Address. */
export interface IPAddressSpec {
  /** parentRef references the resource that an IPAddress is attached to. */
  parentRef?: ParentReference
}

/** IPBlock describes a particular CIDR (Ex. */
export interface IPBlock {
  /** cidr is a string representing the IPBlock Valid examples are "192.168.1.0/24" or "2001:db8::/64" */
  cidr: string
  /** except is a slice of CIDRs that should not be included within an IPBlock Valid examples are "192.168.1.0/24" or "2001:db8::/64" Except values will be rejected if they are outside the cidr range */
  except?: string[]
}

/** Ingress is a collection of rules that allow inbound connections to reach the endpoints defined by a backend. */
export interface Ingress {
  apiVersion?: 'networking.k8s.io/v1'
  kind?: 'Ingress'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** spec is the desired state of the Ingress. */
  spec?: IngressSpec
  /** status is the current state of the Ingress. */
  status?: IngressStatus
}

/** IngressBackend describes all endpoints for a given service and port. */
export interface IngressBackend {
  /** service references a service as a backend. */
  service?: IngressServiceBackend
  /** resource is an ObjectRef to another Kubernetes resource in the namespace of the Ingress object. */
  resource?: TypedLocalObjectReference
}

/** IngressClass represents the class of the Ingress, referenced by the Ingress Spec. */
export interface IngressClass {
  apiVersion?: 'networking.k8s.io/v1'
  kind?: 'IngressClass'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** spec is the desired state of the IngressClass. */
  spec?: IngressClassSpec
}

/** IngressClassList is a collection of IngressClasses. */
export interface IngressClassList {
  apiVersion?: 'networking.k8s.io/v1'
  kind?: 'IngressClassList'
  /** Standard list metadata. */
  metadata?: ListMeta
  /** items is the list of IngressClasses. */
  items: IngressClass[]
}

/** IngressClassParametersReference identifies an API object. */
export interface IngressClassParametersReference {
  /** apiGroup is the group for the resource being referenced. */
  apiGroup?: string
  /** kind is the type of resource being referenced. */
  kind: string
  /** name is the name of resource being referenced. */
  name: string
  /** scope represents if this refers to a cluster or namespace scoped resource. */
  scope?: string
  /** namespace is the namespace of the resource being referenced. */
  namespace?: string
}

/** IngressClassSpec provides information about the class of an Ingress. */
export interface IngressClassSpec {
  /** controller refers to the name of the controller that should handle this class. */
  controller?: string
  /** parameters is a link to a custom resource containing additional configuration for the controller. */
  parameters?: IngressClassParametersReference
}

/** IngressList is a collection of Ingress. */
export interface IngressList {
  apiVersion?: 'networking.k8s.io/v1'
  kind?: 'IngressList'
  /** Standard object's metadata. */
  metadata?: ListMeta
  /** items is the list of Ingress. */
  items: Ingress[]
}

/** IngressLoadBalancerIngress represents the status of a load-balancer ingress point. */
export interface IngressLoadBalancerIngress {
  /** ip is set for load-balancer ingress points that are IP based. */
  ip?: string
  /** hostname is set for load-balancer ingress points that are DNS based. */
  hostname?: string
  /** ports provides information about the ports exposed by this LoadBalancer. */
  ports?: IngressPortStatus[]
}

/** IngressLoadBalancerStatus represents the status of a load-balancer. */
export interface IngressLoadBalancerStatus {
  /** ingress is a list containing ingress points for the load-balancer. */
  ingress?: IngressLoadBalancerIngress[]
}

/** IngressPortStatus represents the error condition of a service port */
export interface IngressPortStatus {
  /** port is the port number of the ingress port. */
  port: number
  /** protocol is the protocol of the ingress port. */
  protocol: string
  /** error is to record the problem with the service port The format of the error shall comply with the following rules: - built-in error values shall be specified in this file and those shall use CamelCase names - cloud provider specific error values must have names that comply with the format foo.example.com/CamelCase. */
  error?: string
}

/** IngressRule represents the rules mapping the paths under a specified host to the related backend services. */
export interface IngressRule {
  /** host is the fully qualified domain name of a network host, as defined by RFC 3986. */
  host?: string
  /** http is a HTTP IngressRuleValue, which contains a list of http selectors */
  http?: HTTPIngressRuleValue
}

/** IngressRuleValue represents a rule to apply against incoming requests. */
export interface IngressRuleValue {
  /** http is a HTTP IngressRuleValue, which contains a list of http selectors */
  http?: HTTPIngressRuleValue
}

/** IngressServiceBackend references a Kubernetes Service as a Backend. */
export interface IngressServiceBackend {
  /** name is the referenced service. */
  name: string
  /** port of the referenced service. */
  port?: ServiceBackendPort
}

/** IngressSpec describes the Ingress the user wishes to exist. */
export interface IngressSpec {
  /** ingressClassName is the name of an IngressClass cluster resource. */
  ingressClassName?: string
  /** defaultBackend is the backend that should handle requests that don't match any rule. */
  defaultBackend?: IngressBackend
  /** tls represents the TLS configuration. */
  tls?: IngressTLS[]
  /** rules is a list of host rules used to configure the Ingress. */
  rules?: IngressRule[]
}

/** IngressStatus describe the current state of the Ingress. */
export interface IngressStatus {
  /** loadBalancer contains the current status of the load-balancer. */
  loadBalancer?: IngressLoadBalancerStatus
}

/** IngressTLS describes the transport layer security associated with an ingress. */
export interface IngressTLS {
  /** hosts is a list of hosts included in the TLS certificate. */
  hosts?: string[]
  /** secretName is the name of the secret used to terminate TLS traffic on port 443. */
  secretName?: string
}

/** NetworkPolicy describes what network traffic is allowed for a set of Pods */
export interface NetworkPolicy {
  apiVersion?: 'networking.k8s.io/v1'
  kind?: 'NetworkPolicy'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** spec represents the specification of the desired behavior for this NetworkPolicy. */
  spec?: NetworkPolicySpec
}

/** NetworkPolicyEgressRule describes a particular set of traffic that is allowed out of pods matched by a NetworkPolicySpec's podSelector. */
export interface NetworkPolicyEgressRule {
  /** ports is a list of destination ports for outgoing traffic. */
  ports?: NetworkPolicyPort[]
  /** to is a list of destinations for outgoing traffic of pods selected for this rule. */
  to?: NetworkPolicyPeer[]
}

/** NetworkPolicyIngressRule describes a particular set of traffic that is allowed to the pods matched by a NetworkPolicySpec's podSelector. */
export interface NetworkPolicyIngressRule {
  /** ports is a list of ports which should be made accessible on the pods selected for this rule. */
  ports?: NetworkPolicyPort[]
  /** from is a list of sources which should be able to access the pods selected for this rule. */
  from?: NetworkPolicyPeer[]
}

/** NetworkPolicyList is a list of NetworkPolicy objects. */
export interface NetworkPolicyList {
  apiVersion?: 'networking.k8s.io/v1'
  kind?: 'NetworkPolicyList'
  /** Standard list metadata. */
  metadata?: ListMeta
  /** items is a list of schema objects. */
  items: NetworkPolicy[]
}

/** NetworkPolicyPeer describes a peer to allow traffic to/from. */
export interface NetworkPolicyPeer {
  /** podSelector is a label selector which selects pods. */
  podSelector?: LabelSelector
  /** namespaceSelector selects namespaces using cluster-scoped labels. */
  namespaceSelector?: LabelSelector
  /** ipBlock defines policy on a particular IPBlock. */
  ipBlock?: IPBlock
}

/** NetworkPolicyPort describes a port to allow traffic on */
export interface NetworkPolicyPort {
  /** protocol represents the protocol (TCP, UDP, or SCTP) which traffic must match. */
  protocol?: string
  /** port represents the port on the given protocol. */
  port?: number | string
  /** endPort indicates that the range of ports from port to endPort if set, inclusive, should be allowed by the policy. */
  endPort?: number
}

/** NetworkPolicySpec provides the specification of a NetworkPolicy */
export interface NetworkPolicySpec {
  /** podSelector selects the pods to which this NetworkPolicy object applies. */
  podSelector?: LabelSelector
  /** ingress is a list of ingress rules to be applied to the selected pods. */
  ingress?: NetworkPolicyIngressRule[]
  /** egress is a list of egress rules to be applied to the selected pods. */
  egress?: NetworkPolicyEgressRule[]
  /** policyTypes is a list of rule types that the NetworkPolicy relates to. */
  policyTypes?: string[]
}

/** ParentReference describes a reference to a parent object. */
export interface ParentReference {
  /** group is the group of the object being referenced. */
  group?: string
  /** resource is the resource of the object being referenced. */
  resource?: string
  /** namespace is the namespace of the object being referenced. */
  namespace?: string
  /** name is the name of the object being referenced. */
  name?: string
}

/** ServiceBackendPort is the service port being referenced. */
export interface ServiceBackendPort {
  /** name is the name of the port on the Service. */
  name?: string
  /** number is the numerical port number (e.g. */
  number?: number
}

/** ServiceCIDR defines a range of IP addresses using CIDR format (e.g. */
export interface ServiceCIDR {
  apiVersion?: 'networking.k8s.io/v1'
  kind?: 'ServiceCIDR'
  /** metadata is the standard object metadata. */
  metadata?: ObjectMeta
  /** spec is the desired state of the ServiceCIDR. */
  spec?: ServiceCIDRSpec
  /** status represents the current state of the ServiceCIDR. */
  status?: ServiceCIDRStatus
}

/** ServiceCIDRList contains a list of ServiceCIDR objects. */
export interface ServiceCIDRList {
  apiVersion?: 'networking.k8s.io/v1'
  kind?: 'ServiceCIDRList'
  /** Standard object's metadata. */
  metadata?: ListMeta
  /** items is the list of ServiceCIDRs. */
  items: ServiceCIDR[]
}

/** ServiceCIDRSpec define the CIDRs the user wants to use for allocating ClusterIPs for Services. */
export interface ServiceCIDRSpec {
  /** cidrs defines the IP blocks in CIDR notation (e.g. */
  cidrs?: string[]
}

/** ServiceCIDRStatus describes the current state of the ServiceCIDR. */
export interface ServiceCIDRStatus {
  /** conditions holds an array of metav1.Condition that describe the state of the ServiceCIDR. */
  conditions?: Condition[]
}
