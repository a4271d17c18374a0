import { defineWarning } from '../../../framework/warning.ts'

export const ingressPortTaken = defineWarning(
  {
    code: 'ingress-port-taken',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The ingress proxy cannot listen on a port because it is in use.',
    remedy:
      'Free the port, or label the node skein.local/ingress=false. A Gateway can use another port, but an Ingress cannot.',
  },
  (port: number, holder: string) => ({
    subject: String(port),
    text: `routes are not served at port ${port} of this node: ${holder} has it`,
  }),
)

export const routeRefused = defineWarning(
  {
    code: 'ingress-route-refused',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'HAProxy refuses an annotation or filter of a route, which answers 503.',
    remedy: "Correct the route's annotations or filters.",
  },
  (route: string) => ({
    subject: route,
    // The name of a backend begins with `NAMESPACE_`.
    object: route.replace('_', '/'),
    text: `the route ${route} answers 503: HAProxy refuses one of its annotations or filters`,
  }),
)

export const ingressFailed = defineWarning(
  {
    code: 'ingress-failed',
    severity: 'critical',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary: 'The ingress proxy cannot apply the routes.',
    remedy: "Read the agent's log on that node.",
  },
  (reason: string) => ({ text: `routes cannot be applied on this node: ${reason}` }),
)

export const proxyHung = defineWarning(
  {
    code: 'ingress-proxy-hung',
    severity: 'warning',
    scope: 'node',
    causedBy: ['cpu'],
    summary: 'The ingress proxy stopped responding within the last hour. It was killed, which closed its connections.',
    remedy: "Skein restarts the proxy. If this repeats, check the server's memory and CPU load.",
  },
  () => ({ text: 'the ingress proxy hung within the last hour, and was killed' }),
)

export const routeClosed = defineWarning(
  {
    code: 'ingress-route-closed',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A route responds with 503, because an access rule or Middleware cannot be applied.',
    remedy: 'Run `skein ingress list` to see the reason.',
  },
  (route: string) => ({
    object: route,
    text: `the ${route} responds with 503: an access rule or Middleware cannot be applied`,
  }),
)

export const routeSetAside = defineWarning(
  {
    code: 'ingress-route-set-aside',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary:
      'This node does not serve an Ingress or route, because planning it failed, blocked the agent or crashed it.',
    remedy: 'Correct or delete the object. A change of its spec or annotations makes the node try again.',
  },
  (name: string, message: string) => ({ object: name, text: `the ${name} is not served: ${message}` }),
)
