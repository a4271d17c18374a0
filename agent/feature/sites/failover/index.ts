export type { NeighbourMonitor } from './neighbour-monitor.ts'
export { NeighbourWatch, type Silence } from './neighbour-watch.ts'
export { planProbes } from './probe-plan.ts'
export { Prober, type Probes } from './prober.ts'
