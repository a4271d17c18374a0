import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { Facts, type FeatureView, type Subject } from '../../../operations/dashboard/browser/view-api.ts'

const familyOf = (text: string): string => (text.includes(':') ? 'IPv6' : 'IPv4')
const podRangesOf = ({ object }: Subject): string[] => (object as unknown as Node).spec?.podCIDRs ?? []

function Families(subject: Subject) {
  const ranges = podRangesOf(subject)
  const internal = (subject.object as unknown as Node).status?.addresses?.filter(({ type }) => type === 'InternalIP')
  const facts = ranges.flatMap((range, index): [string, string][] => [
    [`${familyOf(range)} pod range`, range],
    [`${familyOf(range)} overlay address`, internal?.[index]?.address ?? 'Not reported yet'],
  ])
  return (
    <>
      <p>New pods on this node get {ranges.length > 1 ? 'an IPv4 and an IPv6 address' : 'only an IPv6 address'}.</p>
      <Facts facts={facts} />
    </>
  )
}

export const view: FeatureView = {
  objectTab: {
    title: 'IP families',
    Component: Families,
    appliesTo: (subject) => subject.kind.id === 'nodes' && podRangesOf(subject).map(familyOf).includes('IPv6'),
  },
}
