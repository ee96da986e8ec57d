/** The alerts of one install as rule groups, which a rule file and a PrometheusRule write alike. */

import { monitoringNames } from '../../runtime/api/monitoring.ts';
import { type Alert, operatorAlerts, podAgent, sidecarAlerts } from './alerts.ts';

/** `install` is the operator's namespace. Every series is chosen by it, so one install never hides the fault of another. */
export function ruleGroups(install: string, runbookUrl?: string) {
  const filled = (text: string) => text.replaceAll('$install', install);
  const ruleOf = ({ name, expr, severity, summary, action, ...row }: Alert, more: { readonly namespace?: string }) => {
    const alert = `Rossoctl${name}`;
    const link = runbookUrl === undefined ? {} : { runbook_url: `${runbookUrl}#${alert.toLowerCase()}` };
    return {
      alert,
      expr: filled(expr),
      for: row.for,
      labels: { severity, install, ...more },
      annotations: { summary, action: filled(action), ...link },
    };
  };
  // An AlertmanagerConfig gets only the alerts whose label `namespace` is its own. A rule's label would replace that of an agent.
  const operatorRules = operatorAlerts.map((alert) => ruleOf(alert, alert.isOfAgent ? {} : { namespace: install }));
  const recorded = { ...podAgent, expr: filled(podAgent.expr) };
  return [
    { name: monitoringNames.operator, rules: operatorRules },
    { name: monitoringNames.sidecars, rules: [recorded, ...sidecarAlerts.map((alert) => ruleOf(alert, {}))] },
  ];
}
