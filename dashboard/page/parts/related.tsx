import type { RelatedTable } from '../../model/object-view.ts';
import { objectHref } from '../route.ts';
import { Mark } from './mark.tsx';

/** A table such as the endpoints of a Service. */
export const Related = ({ table: { title, rows, remark } }: { table: RelatedTable }) => (
  <section>
    <h2>{title}</h2>
    <table class="rows related">
      <tbody>
        {rows.map(({ level, title: name, link, texts }, row) => {
          const anchor = link && <a href={objectHref(link.kind, link.namespace, link.name)}>{link.name}</a>;
          return (
            <tr key={row}>
              <th scope="row">
                <span class="state">
                  <Mark level={level} />
                  {name || anchor}
                </span>
              </th>
              {name !== '' && <td>{anchor}</td>}
              {texts.map((text, column) => (
                <td key={column}>{text}</td>
              ))}
            </tr>
          );
        })}
      </tbody>
    </table>
    {remark !== '' && <p class="quiet">{remark}</p>}
  </section>
);
