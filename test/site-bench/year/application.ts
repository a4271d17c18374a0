/** The manifests and the clients of the year's benchmark. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { output } from '../../lab/command.ts'
import type { ClientGroup } from '../../lab/connections/clients.ts'
import { pushPeriodMs, webSocketDeployment, webSocketPort } from '../../lab/connections/manifests.ts'
import { databaseTemplate } from '../../lab/sites/till.ts'
import type { ClientKind, Role } from './accounting.ts'

export const pool = '192.168.1.240-192.168.1.250'

/** The Ingress gets the pool's first address. The hash ranks the servers alike for all three, so two plays cover their holders. */
export const addresses = {
  ingress: '192.168.1.240',
  'chat-address': '192.168.1.241',
  'database-address': '192.168.1.243',
} satisfies Partial<Record<Role, string>>

const hostName = 'chat.example.test'

const object = (apiVersion: string, kind: string, name: string, spec: object): object => ({
  apiVersion,
  kind,
  metadata: { name },
  spec,
})

function service(name: string, app: string, port: number, more: object): object {
  return object('v1', 'Service', name, { selector: { app }, ports: [{ port }], ...more })
}

/** For the namespace `default`. The certificate's files are written to `directory`. */
export async function chatObjects(directory: string): Promise<object[]> {
  const [key, certificate] = [join(directory, 'chat.key'), join(directory, 'chat.crt')]
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${hostName} -addext subjectAltName=DNS:${hostName}`
  await output(['openssl', ...request.split(' '), '-keyout', key, '-out', certificate])
  const stringData = { 'tls.key': readFileSync(key, 'utf8'), 'tls.crt': readFileSync(certificate, 'utf8') }
  const backend = { service: { name: 'chat', port: { number: webSocketPort } } }
  return [
    webSocketDeployment(3),
    service('chat', 'chat', webSocketPort, { type: 'LoadBalancer', loadBalancerIP: addresses['chat-address'] }),
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'chat' }, type: 'kubernetes.io/tls', stringData },
    object('networking.k8s.io/v1', 'Ingress', 'chat', {
      tls: [{ hosts: [hostName], secretName: 'chat' }],
      rules: [{ host: hostName, http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }],
    }),
  ]
}

/** For the protected namespace `shop`. */
export const databaseObjects: object[] = [
  service('db', 'db', 5432, { type: 'LoadBalancer', loadBalancerIP: addresses['database-address'] }),
  service('headless', 'db', 5432, { clusterIP: 'None' }),
  object('apps/v1', 'StatefulSet', 'db', {
    serviceName: 'headless',
    selector: { matchLabels: { app: 'db' } },
    template: databaseTemplate({
      // The template passes NODE as `cluster_name`, which the clients read as the greeting.
      env: [
        { name: 'HOST', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
        { name: 'NODE', value: 'db-0@$(HOST)' },
      ],
      // PostgreSQL's fast shutdown, which Docker Hub's image asks for with STOPSIGNAL.
      lifecycle: { preStop: { exec: { command: ['kill', '-INT', '1'] } } },
    }),
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '256Mi' } } },
      },
    ],
  }),
]

type Group = ClientGroup & ClientKind
type Path = Omit<Group, 'id' | 'count' | 'habit' | 'periodMs'>

const chat = { protocol: 'websocket', port: webSocketPort } as const
const database = { protocol: 'postgres', port: 5432 } as const
const at = (address: keyof typeof addresses): Pick<Path, 'address' | 'host'> => ({ address, host: addresses[address] })

function groups(name: string, path: Path, counts: Partial<Record<Group['habit'], number>>): Group[] {
  const periodsMs =
    path.protocol === 'postgres'
      ? { sends: 1000, listens: 0, connects: 500 }
      : { sends: pushPeriodMs, listens: pushPeriodMs, connects: 250 }
  return (Object.keys(counts) as Group['habit'][]).map((habit) => ({
    ...path,
    id: `${name}, ${habit}`,
    habit,
    count: counts[habit]!,
    periodMs: periodsMs[habit],
  }))
}

const outsideChat = { sends: 205, listens: 205, connects: 1 }

export const outsideGroups: Group[] = [
  ...groups('WebSocket, Ingress', { ...chat, ...at('ingress'), port: 443, name: hostName, hasTls: true }, outsideChat),
  ...groups('WebSocket, LoadBalancer', { ...chat, ...at('chat-address') }, outsideChat),
  ...groups('database, LoadBalancer', { ...database, ...at('database-address') }, { sends: 3, connects: 1 }),
]

/** On each of the three servers. With the 820 WebSockets from outside, they make 1,000. */
export const podGroups: Group[] = [
  ...groups('WebSocket, pod to Service', { ...chat, host: 'chat' }, { sends: 30, listens: 30, connects: 1 }),
  ...groups('database, pod to Service', { ...database, host: 'db.shop' }, { sends: 1 }),
  ...groups('database, pod to headless name', { ...database, host: 'db-0.headless.shop' }, { sends: 1 }),
]

export const kinds: ClientKind[] = [...outsideGroups, ...podGroups].sort((a, b) => b.protocol.localeCompare(a.protocol))

/** User-Mode Linux is too slow for a thousand WebSockets. */
export const fewer = (group: Group): Group => ({
  ...group,
  count: group.count < 10 ? group.count : Math.ceil(group.count / 15),
})
