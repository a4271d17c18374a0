import { defineWarning } from '../../framework/warning.ts'

export const firewallRefusesPods = defineWarning(
  {
    code: 'host-firewall',
    severity: 'critical',
    scope: 'node',
    isHealthCheck: true,
    causedBy: [],
    signals: 'host-network',
    summary: "The host's firewall refuses traffic that pods depend on.",
    remedy: "Add the stated rules to the host's firewall.",
  },
  (hook: 'forward' | 'input', where: string, remedy: string) => ({
    subject: hook,
    text: `the firewall of this node refuses ${hook === 'forward' ? 'the traffic of pods' : 'what pods send to the API and to DNS'} (${where})`,
    remedy,
  }),
)

export const firewallRefusesPorts = defineWarning(
  {
    code: 'firewall-refuses-ports',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: "The host's firewall refuses ports that Skein listens on.",
    remedy: "Open the stated ports in the host's firewall.",
  },
  (where: string, remedy: string) => ({
    text: `the firewall of this node refuses ports that Skein listens on (${where})`,
    remedy,
  }),
)

export const firewallUnreadable = defineWarning(
  {
    code: 'firewall-unreadable',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: "The host's firewall rules cannot be read.",
    remedy: "Make sure that the host's firewall forwards the traffic of pods.",
  },
  (reason: string, rules: string) => ({
    text: `the firewall of this node cannot be read (${reason})`,
    remedy: rules === '' ? undefined : `if it refuses forwarded packets, allow those ${rules}`,
  }),
)

export const firewallRulesUnused = defineWarning(
  {
    code: 'firewall-rules-unused',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: "Rules that Skein no longer needs cannot be removed from the host's firewall.",
    remedy: 'Remove the rules marked skein from that chain.',
  },
  (chain: string, where: string) => ({
    subject: chain,
    text: `the firewall of this node has unused rules in ${where}`,
  }),
)

export const firewalldUpdateFailed = defineWarning(
  {
    code: 'firewalld-update-failed',
    severity: 'warning',
    scope: 'node',
    causedBy: [],
    summary: "Skein's policies in firewalld cannot be updated.",
    remedy: 'Check that firewalld runs, and read its log.',
  },
  (reason: string) => ({ text: `Skein's policies in firewalld could not be updated: ${reason}` }),
)
