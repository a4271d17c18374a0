import { installCrd, whenServed } from '../../../control/controller-runtime/built-in-crd.ts'
import type { ControllerFactory, Runnable } from '../../../control/controller-runtime/context.ts'
import { Controller } from '../../../control/controller-runtime/controller.ts'
import { helmController } from './controller.ts'
import { definitions } from './definition.ts'
import { helmChartConfigs, helmCharts } from './shared/kind.ts'

const disabled: Runnable = { name: 'helm-crd-installer', start: async () => {}, stop: async () => {} }

export const controllers: ControllerFactory[] = [
  ...definitions.map(
    (crd): ControllerFactory =>
      (context) =>
        context.omitsHelmController ? disabled : installCrd(crd, 1, true)(context),
  ),
  // It also runs when it is disabled, to remove its finalizers and role bindings.
  whenServed([helmCharts, helmChartConfigs], (context) => new Controller(context, helmController(context))),
]
