import type { Invariant } from '../contracts.ts'

/** No outage of 60 s goes without an incident, and no warning says that an address is down while its clients are served. */
export const invariant: Invariant = ({ clients }) => [...new Set(clients.outages.violations.splice(0))]
