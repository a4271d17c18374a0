import type { Attributes } from '../../object/access-attributes.ts'
import { type EdgeConfigMaps, edgeIdentityOf, nodeNameOf } from '../../object/edge-node.ts'
import { credentialOf, type UserInfo } from '../../object/user.ts'
import type { ClusterView } from '../../resource/definition.ts'
import type { Authorizer, Decision, PolicyRule } from '../authorizer.ts'
import type { RbacAuthorizer } from '../rbac.ts'
import { edgeRules } from './edge-rules.ts'
import { NodeGraph } from './node-graph.ts'
import { type Condition, kubeletRules, type NodeRules } from './node-rules.ts'

/**
 * Kubernetes' authorization modes `Node,RBAC`. RBAC does not apply to edge nodes, so that a role which is bound to
 * `system:nodes` or `system:authenticated` gives nothing to a stolen one.
 */
export class NodeAuthorizer implements Authorizer {
  constructor(
    private readonly view: ClusterView,
    private readonly rbac: RbacAuthorizer,
    private readonly edgeConfigMaps?: EdgeConfigMaps,
  ) {}

  authorize(attributes: Attributes): Decision {
    const node = nodeNameOf(attributes.user)
    if (!node || isAccessCheck(attributes)) return this.rbac.authorize(attributes)
    const isEdge = edgeIdentityOf(attributes.user) !== undefined
    const conditions = conditionsOf(isEdge ? edgeRules : kubeletRules, attributes)
    const graph = new NodeGraph(this.view, node, this.edgeConfigMaps)
    if (conditions.some((holds) => holds(attributes, graph))) return { allowed: true, reason: '' }
    const decision = isEdge ? { allowed: false, reason: 'edge nodes may not do this' } : this.rbac.authorize(attributes)
    if (decision.allowed || conditions.length === 0) return decision
    return { allowed: false, reason: `no relationship found between node '${node}' and this object` }
  }

  /** A node's own permissions depend on its pods, so they cannot be listed as rules. */
  rulesFor(user: UserInfo, namespace: string): PolicyRule[] {
    return edgeIdentityOf(user) ? [] : this.rbac.rulesFor(user, namespace)
  }

  rulesOfRole(kind: string, namespace: string, name: string): PolicyRule[] | undefined {
    return this.rbac.rulesOfRole(kind, namespace, name)
  }
}

/** The requests of `kubectl auth can-i --as NODE`: discovery and the review. An edge node itself may make neither. */
function isAccessCheck({ user, isResource, path, group, resource }: Attributes): boolean {
  if (credentialOf(user).name === user.name) return false
  return isResource
    ? group === 'authorization.k8s.io' && resource === 'selfsubjectaccessreviews'
    : /^\/apis?(\/|$)/.test(path)
}

function conditionsOf(rules: NodeRules, { isResource, group, resource, subresource, verb }: Attributes): Condition[] {
  const key = `${resource}${group && `.${group}`}${subresource && `/${subresource}`}`
  // With a dot in the resource, the key could be that of another group.
  if (!isResource || resource.includes('.') || !Object.hasOwn(rules, key)) return []
  return Object.entries(rules[key]!).flatMap(([verbs, holds]) => (verbs.split(' ').includes(verb) ? [holds] : []))
}
