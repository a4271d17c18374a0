import type { AdmissionRequest } from '../../../../../api/resource/admission.ts'
import { awaitsOrphanAnnotation } from '../../volumes/light-index.ts'
import { awaitsUndoAnnotation } from '../model/reconcilers.ts'

/** Health turns these annotations into commands for an administrator, so a tenant must not choose their values. */
export function dropForgedMarks({ object, current, context, isReinvoked }: AdmissionRequest): void {
  const annotations = object?.metadata.annotations
  if (!annotations || isReinvoked || context.user.groups.includes('system:masters')) return
  for (const mark of [awaitsUndoAnnotation, awaitsOrphanAnnotation]) {
    const stored = current?.metadata.annotations?.[mark]
    if (annotations[mark] === undefined || annotations[mark] === stored) continue
    context.warn(`the annotation ${mark} is ignored, because only Skein sets it`)
    if (stored === undefined) delete annotations[mark]
    else annotations[mark] = stored
  }
}
