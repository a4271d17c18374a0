/** All that a feature's view may import of the dashboard. Export more here when a view needs it. */

export { callAccess, ingressAccess } from '../model/admin-calls.ts'
export type { MeshWarning } from '../model/protocol.ts'
export { isAllowed, useAllowed } from './cluster/access.ts'
export { callAdmin, refresh, refreshes, useAdmin } from './cluster/admin.ts'
export { fieldIs, useCollection } from './cluster/collection.ts'
export { hasAny } from './cluster/has-any.ts'
export { type Kind, kindAt, pathOf, stacks } from './cluster/kinds.ts'
export { useMesh } from './cluster/mesh.ts'
export { patch, type Query, type RequestError, requestApi, withQuery } from './cluster/request.ts'
export { useShared } from './cluster/shared.ts'
export { clusterNowMs, followLines } from './cluster/streams.ts'
export type { Subject } from './cluster/subject.ts'
export type { FeatureView, SiteScope } from './extension/feature-view.ts'
export { type Live, pause, useLive, useResponse } from './state/live.ts'
export { chosenNamespace, linkTo, linkToKey, linkToObject } from './state/route.ts'
export { clockText, commaList, dayText, matcher, momentText } from './text/format.ts'
export { texts } from './text/texts.ts'
export {
  ActionButton,
  ActionDialog,
  actionColumn,
  closeDialog,
  RefreshButton,
  type RunningAction,
} from './widget/action.tsx'
export { Button, Check, Download, Search, SelectField, TextField, useFields } from './widget/controls.tsx'
export { Confirm, Dialog } from './widget/dialog.tsx'
export { Diff } from './widget/diff.tsx'
export { Age, Badge, Meter } from './widget/indicators.tsx'
export { Card, Empty, Facts, Failure, Heading, lazyComponent, Notes } from './widget/layout.tsx'
export { type Column, Table } from './widget/table.tsx'
