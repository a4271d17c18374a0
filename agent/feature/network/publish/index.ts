export { openForRendezvous, parseClusterAllowance } from './rendezvous.ts'
