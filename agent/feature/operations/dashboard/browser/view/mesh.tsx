import { useState } from 'preact/hooks'
import { mapPlaces } from '../../model/map-places.ts'
import type { MeshLink, MeshNode, MeshView } from '../../model/protocol.ts'
import type { Server } from '../../model/server.ts'
import { linkToObject } from '../state/route.ts'
import { numberText } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { Card } from '../widget/layout.tsx'
import { type Column, Table } from '../widget/table.tsx'

const words = texts.mesh
/** With more nodes, only the links of the node under the pointer are labelled. */
const maxLabelled = 4
/** With more, nodes are drawn small. */
const maxLarge = 10
/** With more, nodes would cover each other. */
const maxDrawn = 30

const latency = ({ roundTripMs }: MeshLink) => (roundTripMs === undefined ? '' : `${numberText(roundTripMs)} ms`)
const loss = (link: MeshLink) => (link.loss === undefined ? '' : `${numberText(link.loss * 100)} %`)
const Way = ({ way }: Pick<MeshLink, 'way'>) => <span class={`way ${way}`}>{words.ways[way]}</span>

function MeshMap({ nodes, links, servers }: Pick<MeshView, 'nodes' | 'links'> & { servers: Server[] }) {
  const [pointed, point] = useState('')
  const byName = new Map(servers.map((server) => [server.key, server]))
  const names = nodes.map(({ name }) => name)
  const sites = [...Map.groupBy(names, (name) => byName.get(name)!.site || `node ${name}`).values()]
  const places = mapPlaces(sites)
  const band = (site: string[]) => {
    const points = site.map((name) => `${places.get(name)!.x},${places.get(name)!.y}`)
    return site.length > 1 && <polygon key={site[0]} points={points.join(' ')} />
  }
  const shown = links.filter(({ from, to }) => pointed === '' || from === pointed || to === pointed)
  const at = ({ x, y }: { x: number; y: number }) => ({ left: `${x}%`, top: `${y}%` })
  const line = ({ from, to, way }: MeshLink) => {
    const [a, b] = [places.get(from)!, places.get(to)!]
    return <line key={`${from} ${to}`} class={way} x1={`${a.x}%`} y1={`${a.y}%`} x2={`${b.x}%`} y2={`${b.y}%`} />
  }
  const label = (link: MeshLink) => {
    const [a, b] = [places.get(link.from)!, places.get(link.to)!]
    // Diagonals cross in their middles.
    const share = nodes.length > 3 ? 0.35 : 0.5
    return (
      <span
        class="figure"
        aria-hidden="true"
        style={at({ x: a.x + share * (b.x - a.x), y: a.y + share * (b.y - a.y) })}
      >
        {[latency(link) || words.ways[link.way], ...(link.loss ? [loss(link)] : [])].join(' · ')}
      </span>
    )
  }
  const member = ({ name, role, answers }: MeshNode) => {
    const [enter, leave] = [() => point(name), () => point('')]
    const { site, state } = byName.get(name)!
    return (
      <a
        key={name}
        class={`member ${answers ? role : 'silent'}`}
        title={site && `${words.site}: ${site}`}
        href={linkToObject('nodes', { name })}
        style={at(places.get(name)!)}
        {...{ onMouseEnter: enter, onFocus: enter, onMouseLeave: leave, onBlur: leave }}
      >
        {site && <small class="site">{site}</small>} <b>{name}</b>{' '}
        <small>{answers ? words.roles[role] : words.states[state]}</small>
      </a>
    )
  }
  return (
    <div class={`map ${nodes.length > maxLarge ? 'crowded' : ''}`}>
      <div>
        <svg class="sites" aria-hidden="true" viewBox="0 0 100 100" preserveAspectRatio="none">
          {sites.map(band)}
        </svg>
        <svg aria-hidden="true">{shown.map(line)}</svg>
        {(pointed !== '' || nodes.length <= maxLabelled) && shown.map(label)}
        {nodes.map(member)}
      </div>
    </div>
  )
}

const columns: Column<MeshLink & { key: string }>[] = [
  { title: words.between, width: 26, value: ({ from, to }) => `${from} – ${to}` },
  { title: words.way, width: 22, value: ({ way }) => way, show: Way },
  { title: words.roundTrip, width: 16, value: ({ roundTripMs = 0 }) => roundTripMs, show: latency },
  { title: words.loss, width: 10, isMinor: true, value: (link) => link.loss ?? 0, show: loss },
  { title: words.detail, width: 36, isMinor: true, value: ({ detail = '' }) => detail },
]

export function quorumText(nodes: MeshNode[]): string {
  const voters = nodes.filter(({ role }) => role !== 'learner')
  const answering = voters.filter(({ answers }) => answers).length
  // Two nodes vote only with an arbiter, which lets either continue alone.
  const spare = voters.length === 2 && answering === 2 ? 1 : answering - (Math.floor(voters.length / 2) + 1)
  const leader = nodes.find(({ role }) => role === 'leader')?.name
  return [words.leads(leader), words.voters(answering, voters.length), words.spare(spare)].join(' ')
}

export function LinkTable({ links, empty }: { links: MeshLink[]; empty?: string }) {
  const items = links.map((link) => ({ ...link, key: `${link.from} ${link.to}` }))
  return (
    <Table label={words.links} {...{ items, columns, empty }} link={({ to }) => linkToObject('nodes', { name: to })} />
  )
}

/** The map of these nodes, and all their links. */
export function Mesh({ view, servers }: { view: MeshView; servers: Server[] }) {
  const names = servers.map(({ key }) => key)
  const nodes = view.nodes.filter(({ name }) => names.includes(name))
  const links = view.links.filter(({ from, to }) => names.includes(from) || names.includes(to))
  const drawn = links.filter(({ from, to }) => names.includes(from) && names.includes(to))
  if (view.nodes.length < 2 || nodes.length === 0) return null
  return (
    <Card title={words.title}>
      {nodes.length > maxDrawn ? <p>{words.tooMany(maxDrawn)}</p> : <MeshMap {...{ nodes, servers }} links={drawn} />}
      <p class="legend">
        {(Object.keys(words.ways) as MeshLink['way'][]).map((way) => (
          <Way key={way} way={way} />
        ))}
        {view.idleLinks ? <span>{words.idleLinks(view.idleLinks)}</span> : null}
      </p>
      <LinkTable links={links} empty={words.noLinks} />
    </Card>
  )
}
