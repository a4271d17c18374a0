import {
  Badge,
  Card,
  type Column,
  callAccess,
  chosenNamespace,
  clusterNowMs,
  Download,
  Failure,
  Heading,
  linkToKey,
  RefreshButton,
  Table,
  useAdmin,
  useAllowed,
  useLive,
} from '../../../operations/dashboard/browser/view-api.ts'
import { type CertificateListing, issuerName, type Trust } from '../shared/listing.ts'
import { Issuers } from './issuers.tsx'

type Row = CertificateListing['certificates'][number] & { key: string }

function Expiry({ ends }: { ends: string }) {
  const hasExpired = Date.parse(ends) < useLive(clusterNowMs)
  return <Badge tone={hasExpired ? 'bad' : 'good'}>{hasExpired ? 'Expired' : ends.slice(0, 10)}</Badge>
}

const columns: Column<Row>[] = [
  { title: 'Host names', width: 34, value: ({ names }) => names.join(', ') },
  { title: 'Secret', width: 24, value: ({ secret }) => secret, isMinor: true },
  { title: 'Issuer', width: 24, value: ({ issuer = '' }) => issuer, isMinor: true },
  { title: 'Valid until', width: 20, value: ({ ends }) => ends, show: ({ ends }) => <Expiry ends={ends} /> },
]

export function Certificates() {
  const namespace = useLive(chosenNamespace)
  const { value, error, isLoading } = useAdmin<CertificateListing>('certificate-list', {}, { namespace })
  const trust = useAdmin<Trust>('certificate-trust').value
  const seesAll = useAllowed(callAccess('get', 'certificate-list'))
  const { certificates = [], issuers = [] } = value ?? {}
  const items = certificates
    .filter(({ secret }) => !namespace || secret.startsWith(`${namespace}/`))
    .map((one) => ({ ...one, key: one.secret, issuer: issuerName(issuers, one.signer, one.issuer) }))
  return (
    <>
      <Heading title="Certificates">
        <RefreshButton />
      </Heading>
      <Failure error={error} />
      <Table<Row>
        label="Certificates"
        empty={seesAll || namespace ? 'Skein has issued no certificate yet.' : 'Choose a namespace.'}
        link={({ secret }) => linkToKey('secrets', secret)}
        {...{ items, columns, isLoading }}
      />
      {seesAll && value && <Issuers {...value} />}
      {trust && (
        <Card
          title="Private CA"
          actions={
            <Download file="skein-sites.crt" text={trust.certificate}>
              Download
            </Download>
          }
        >
          <p>
            Install its certificate on client devices. It can sign only for these domains: {trust.domains.join(', ')}.
          </p>
        </Card>
      )}
    </>
  )
}
