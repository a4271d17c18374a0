import {
  ActionButton,
  ActionDialog,
  actionColumn,
  Card,
  Check,
  type Column,
  callAdmin,
  commaList,
  Notes,
  type RunningAction,
  Table,
  TextField,
  useFields,
} from '../../../operations/dashboard/browser/view-api.ts'
import { type CertificateListing, issuerName, knownServers } from '../shared/listing.ts'

type Row = CertificateListing['issuers'][number] & { key: string; secrets: string[] }

function AddIssuer() {
  const [values, field] = useFields({
    name: 'default',
    server: '',
    email: '',
    domains: '',
    caPem: '',
    agreesToTerms: false,
  })
  const [name, server] = [values.name.trim(), values.server.trim()]
  const isPrivate = server.includes('://')
  const run = async ({ signal }: RunningAction) => {
    const issuer = {
      name,
      server: knownServers.get(server) ?? server,
      email: values.email.trim() || undefined,
      domains: commaList(values.domains),
      caPem: (isPrivate && values.caPem.trim()) || undefined,
      agreesToTerms: values.agreesToTerms,
    }
    await callAdmin('certificate-add-issuer', issuer, { signal })
    return `The issuer ${name} was added.`
  }
  return (
    <ActionDialog title="Add an ACME issuer" verb="Add" run={run}>
      <p>
        The CA must reach a node on port 80. For DNS-01, use <code>skein certificate add-issuer</code>.
      </p>
      <TextField label="Name" {...field('name')} />
      <TextField label="Server: letsencrypt, letsencrypt-staging, or a directory URL" {...field('server')} />
      {isPrivate && <TextField label="CA certificate in PEM format" type="multiline" isOptional {...field('caPem')} />}
      <TextField label="Contact email" isOptional {...field('email')} />
      <TextField label="Only for these domains, separated by commas" isOptional {...field('domains')} />
      <Check label="I accept the CA's terms of service" {...field('agreesToTerms')} />
    </ActionDialog>
  )
}

function RemoveIssuer({ name, secrets }: Row) {
  const run = () => callAdmin('certificate-remove-issuer', { name }).then(() => `The issuer ${name} was removed.`)
  return (
    <ActionDialog title={`Remove the issuer ${name}`} verb="Remove" look="danger" run={run}>
      <p>The key of its ACME account will be deleted.</p>
      <Notes title="It will no longer renew these certificates" lines={secrets} />
    </ActionDialog>
  )
}

const columns: Column<Row>[] = [
  { title: 'Issuer', width: 16, value: ({ name }) => name },
  { title: 'Server', width: 40, value: ({ server }) => server, isMinor: true },
  { title: 'Domains', width: 24, value: ({ domains }) => domains.join(', ') || 'All public names' },
  { title: 'Challenge', width: 12, value: ({ dns }) => (dns ? 'DNS-01' : 'HTTP-01'), isMinor: true },
  actionColumn(14, (row) => (
    <ActionButton call="certificate-remove-issuer" dialog={<RemoveIssuer {...row} />}>
      Remove
    </ActionButton>
  )),
]

export function Issuers({ issuers, certificates }: CertificateListing) {
  const issued = Map.groupBy(certificates, ({ signer, issuer }) => issuerName(issuers, signer, issuer))
  const items = issuers.map((one) => ({
    ...one,
    key: one.name,
    secrets: issued.get(one.name)?.map(({ secret }) => secret) ?? [],
  }))
  const actions = (
    <ActionButton call="certificate-add-issuer" dialog={<AddIssuer />}>
      Add an issuer
    </ActionButton>
  )
  return (
    <Card title="ACME issuers" actions={actions}>
      <Table<Row>
        label="Issuers"
        empty="Add an issuer, such as Let's Encrypt, to get certificates for public host names."
        {...{ items, columns }}
      />
    </Card>
  )
}
