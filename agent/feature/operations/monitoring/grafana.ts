/** Builds Grafana dashboards from the files in `grafana/`, which list the panels. The layout is computed here. Pure. */
import cluster from './grafana/cluster.yaml'
import ingress from './grafana/ingress.yaml'
import network from './grafana/network.yaml'
import workloads from './grafana/workloads.yaml'

interface Panel {
  title: string
  /** As Grafana names it. */
  unit: string
  query: string
  legend?: string
}

interface Board {
  title: string
  /** The labels for template variables, each with a metric that has all of the label's values. */
  variables: Record<string, string>
  /** Single numbers, in a row at the top. */
  figures: Panel[]
  graphs: Panel[]
}

const boards = { cluster, ingress, network, workloads } satisfies Record<string, Board>
export type GrafanaDashboardName = keyof typeof boards
export const grafanaDashboardNames = Object.keys(boards) as [GrafanaDashboardName, ...GrafanaDashboardName[]]

const datasource = { type: 'prometheus', uid: '$datasource' }
/** In the units of Grafana's grid. */
const [pageWidth, figureHeight, graphSize] = [24, 4, 8]

export function grafanaDashboard(name: GrafanaDashboardName) {
  const { title, variables, figures, graphs }: Board = boards[name]
  const width = Math.floor(pageWidth / figures.length)
  const placeOfGraph = (index: number) => ({
    w: graphSize,
    h: graphSize,
    x: (index * graphSize) % pageWidth,
    y: figureHeight + Math.floor((index * graphSize) / pageWidth) * graphSize,
  })
  const panels = [
    ...figures.map((one, index) => panel(one, 'stat', { x: index * width, y: 0, w: width, h: figureHeight })),
    ...graphs.map((one, index) => panel(one, 'timeseries', placeOfGraph(index))),
  ]
  const choices = Object.entries(variables).map(([label, metric]) => ({
    name: label,
    type: 'query',
    datasource,
    query: `label_values(${metric}, ${label})`,
    refresh: 2,
    sort: 1,
    multi: true,
    includeAll: true,
    allValue: '.*',
    current: { text: 'All', value: '$__all' },
  }))
  return {
    uid: `skein-${name}`,
    title,
    tags: ['skein'],
    schemaVersion: 39,
    refresh: '1m',
    time: { from: 'now-6h', to: 'now' },
    links: [{ type: 'dashboards', tags: ['skein'], keepTime: true }],
    templating: { list: [{ name: 'datasource', type: 'datasource', query: 'prometheus' }, ...choices] },
    panels: panels.map((one, index) => ({ id: index + 1, ...one })),
  }
}

function panel({ title, unit, query, legend }: Panel, type: 'stat' | 'timeseries', gridPos: object) {
  const isFigure = type === 'stat'
  return {
    type,
    title,
    datasource,
    gridPos,
    fieldConfig: { defaults: { unit }, overrides: [] },
    options: isFigure ? { colorMode: 'none', graphMode: 'none' } : { tooltip: { mode: 'multi', sort: 'desc' } },
    targets: [{ refId: 'A', expr: query, legendFormat: legend, instant: isFigure, range: !isFigure }],
  }
}
