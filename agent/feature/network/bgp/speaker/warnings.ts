import { defineWarning } from '../../../../framework/warning.ts'

export const sessionDown = defineWarning(
  {
    code: 'bgp-session-down',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A BGP session is not established.',
    remedy: 'Run skein bgp list, which shows the cause.',
  },
  (peer: string, problem: string) => ({ subject: peer, text: `the BGP session with ${peer} is down: ${problem}` }),
)

export const sessionFlapping = defineWarning(
  {
    code: 'bgp-session-flapping',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A BGP session was lost at least twice within an hour.',
    remedy: 'Check the link and the router. On a busy node, lengthen the BFD intervals.',
  },
  (peer: string) => ({
    subject: peer,
    text: `the BGP session with ${peer} was lost at least twice in the last hour`,
    remedy: 'check the link and the router',
  }),
)

export const bfdDown = defineWarning(
  {
    code: 'bgp-bfd-down',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'A BGP session is established without its BFD session, so failover is slow.',
    remedy: 'Enable BFD on the router, and allow UDP port 3784, or 4784 for multihop.',
  },
  (peer: string) => ({
    subject: peer,
    text: `the BGP peer ${peer} does not respond to BFD, so failover is slow`,
    remedy: 'enable BFD on the router',
  }),
)

export const routeWithheld = defineWarning(
  {
    code: 'bgp-route-withheld',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: 'The node does not announce a prefix, because the route would be harmful or useless.',
    remedy: 'Correct the pool or the BGPAdvertisement.',
  },
  (prefix: string, reason: string) => ({
    subject: prefix,
    text: `${prefix} is not announced by BGP, because ${reason}`,
  }),
)

export const invalidConfiguration = defineWarning(
  {
    code: 'bgp-configuration-invalid',
    severity: 'warning',
    scope: 'cluster',
    causedBy: [],
    summary: 'A BGP object is invalid, or refers to an object that does not exist.',
    remedy: 'Correct the field that the warning names.',
  },
  (object: string, message: string) => ({ subject: object, text: `${object}: ${message}` }),
)

export const daemonFailed = defineWarning(
  {
    code: 'bgp-daemon-failed',
    severity: 'warning',
    scope: 'node',
    causedBy: ['disk-full', 'disk-failed'],
    summary: 'The node cannot start or reconfigure BIRD, so its routes may be missing or outdated.',
    remedy: 'Check the free disk space and the log of the agent.',
  },
  (reason: string) => ({ text: `the BGP configuration is not applied: ${reason}` }),
)
