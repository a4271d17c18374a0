// Made by scripts/generate from the Kubernetes 1.37 API types. Do not edit.
import type { LabelSelector, ListMeta, ObjectMeta } from './meta-v1.ts'

/** AggregationRule describes how to locate ClusterRoles to aggregate into the ClusterRole */
export interface AggregationRule {
  /** clusterRoleSelectors holds a list of selectors which will be used to find ClusterRoles and create the rules. */
  clusterRoleSelectors?: LabelSelector[]
}

/** ClusterRole is a cluster level, logical grouping of PolicyRules that can be referenced as a unit by a RoleBinding or ClusterRoleBinding. */
export interface ClusterRole {
  apiVersion?: 'rbac.authorization.k8s.io/v1'
  kind?: 'ClusterRole'
  /** metadata is the standard object's metadata. */
  metadata?: ObjectMeta
  /** rules holds all the PolicyRules for this ClusterRole */
  rules?: PolicyRule[]
  /** aggregationRule is an optional field that describes how to build the Rules for this ClusterRole. */
  aggregationRule?: AggregationRule
}

/** ClusterRoleBinding references a ClusterRole, but not contain it. */
export interface ClusterRoleBinding {
  apiVersion?: 'rbac.authorization.k8s.io/v1'
  kind?: 'ClusterRoleBinding'
  /** metadata is the standard object's metadata. */
  metadata?: ObjectMeta
  /** subjects holds references to the objects the role applies to. */
  subjects?: Subject[]
  /** roleRef can only reference a ClusterRole in the global namespace. */
  roleRef: RoleRef
}

/** ClusterRoleBindingList is a collection of ClusterRoleBindings */
export interface ClusterRoleBindingList {
  apiVersion?: 'rbac.authorization.k8s.io/v1'
  kind?: 'ClusterRoleBindingList'
  /** Standard object's metadata. */
  metadata?: ListMeta
  /** Items is a list of ClusterRoleBindings */
  items: ClusterRoleBinding[]
}

/** ClusterRoleList is a collection of ClusterRoles */
export interface ClusterRoleList {
  apiVersion?: 'rbac.authorization.k8s.io/v1'
  kind?: 'ClusterRoleList'
  /** Standard object's metadata. */
  metadata?: ListMeta
  /** Items is a list of ClusterRoles */
  items: ClusterRole[]
}

/** PolicyRule holds information that describes a policy rule, but does not contain information about who the rule applies to or which namespace the rule applies to. */
export interface PolicyRule {
  /** verbs is a list of Verbs that apply to ALL the ResourceKinds contained in this rule. */
  verbs: string[]
  /** apiGroups is the name of the APIGroup that contains the resources. */
  apiGroups?: string[]
  /** resources is a list of resources this rule applies to. */
  resources?: string[]
  /** resourceNames is an optional white list of names that the rule applies to. */
  resourceNames?: string[]
  /** nonResourceURLs is a set of partial urls that a user should have access to. */
  nonResourceURLs?: string[]
}

/** Role is a namespaced, logical grouping of PolicyRules that can be referenced as a unit by a RoleBinding. */
export interface Role {
  apiVersion?: 'rbac.authorization.k8s.io/v1'
  kind?: 'Role'
  /** metadata is the standard object's metadata. */
  metadata?: ObjectMeta
  /** rules holds all the PolicyRules for this Role */
  rules?: PolicyRule[]
}

/** RoleBinding references a role, but does not contain it. */
export interface RoleBinding {
  apiVersion?: 'rbac.authorization.k8s.io/v1'
  kind?: 'RoleBinding'
  /** metadata is the standard object's metadata. */
  metadata?: ObjectMeta
  /** subjects holds references to the objects the role applies to. */
  subjects?: Subject[]
  /** roleRef can reference a Role in the current namespace or a ClusterRole in the global namespace. */
  roleRef: RoleRef
}

/** RoleBindingList is a collection of RoleBindings */
export interface RoleBindingList {
  apiVersion?: 'rbac.authorization.k8s.io/v1'
  kind?: 'RoleBindingList'
  /** Standard object's metadata. */
  metadata?: ListMeta
  /** Items is a list of RoleBindings */
  items: RoleBinding[]
}

/** RoleList is a collection of Roles */
export interface RoleList {
  apiVersion?: 'rbac.authorization.k8s.io/v1'
  kind?: 'RoleList'
  /** Standard object's metadata. */
  metadata?: ListMeta
  /** Items is a list of Roles */
  items: Role[]
}

/** RoleRef contains information that points to the role being used */
export interface RoleRef {
  /** apiGroup is the group for the resource being referenced */
  apiGroup?: string
  /** kind is the type of resource being referenced */
  kind: string
  /** name is the name of resource being referenced */
  name: string
}

/** Subject contains a reference to the object or user identities a role binding applies to. */
export interface Subject {
  /** kind of object being referenced. */
  kind: string
  /** apiGroup holds the API group of the referenced subject. */
  apiGroup?: string
  /** name of the object being referenced. */
  name: string
  /** namespace of the referenced object. */
  namespace?: string
}
