/** SVG paths on a 24 by 24 grid. */
export const icons = {
  skein: 'M9 7l3-3 3 3M4.5 13.5l3-3 3 3M13.5 13.5l3-3 3 3M1 20l3-3 3 3M17 20l3-3 3 3',
  overview: 'M3 12h4l3-7 4 14 3-7h4',
  sites: 'M12 21l-5.5-7.5a7 7 0 1 1 11 0zM10 9a2 2 0 1 0 4 0 2 2 0 0 0-4 0',
  servers: 'M4 4h16v7H4zM4 13h16v7H4zM8 7.5h.1M8 16.5h.1',
  workloads: 'M12 3l9 5-9 5-9-5zM3 12l9 5 9-5M3 16l9 5 9-5',
  kinds: 'M4 4h6v6H4zM14 4h6v6h-6zM4 14h6v6H4zM14 14h6v6h-6z',
  list: 'M5 7h.1M5 12h.1M5 17h.1M9 7h10M9 12h10M9 17h10',
  menu: 'M4 6h16M4 12h16M4 18h16',
  expand: 'M10 8l4 4-4 4',
  search: 'M4 11a7 7 0 1 0 14 0 7 7 0 0 0-14 0M16 16l5 5',
  theme: 'M20 14A8 8 0 1 1 10 4a7 7 0 0 0 10 10',
  leave: 'M10 4H5v16h5M10 12h10M16 8l4 4-4 4',
  add: 'M12 5v14M5 12h14',
  well: 'M5 13l4 4L19 7',
  alert: 'M12 6v8M12 18v.1',
  waiting: 'M6 12h.1M12 12h.1M18 12h.1',
}

export const Icon = ({ name }: { name: keyof typeof icons }) => <PathIcon path={icons[name]} />

export function PathIcon({ path }: { path: string }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={path} />
    </svg>
  )
}
