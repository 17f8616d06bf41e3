using System.Collections.Immutable;
using StreamCoord.Schemas.Formats;
using StreamCoord.Tables.Decoding;

namespace StreamCoord.Tables.Columns;

/// <summary>
/// Finds a column for each field of a record's schema. It adds, widens and renames columns, and never drops one. A field whose type has
/// changed in another way gets a new column, such as <c>price_v2</c>. Single use.
/// </summary>
internal sealed class SchemaEvolution
{
    /// <summary>Each row takes memory and time for every column, whether it has a value or not.</summary>
    public const int ColumnsMax = 4_000;

    private readonly int _rank;
    private int _lastId;

    private SchemaEvolution(int rank, int lastId) => (_rank, _lastId) = (rank, lastId);

    /// <summary>Sets each field's <see cref="Source.ColumnId"/>. Returns the same schema if it needs no change.</summary>
    /// <exception cref="SchemaException">The table would have too many columns.</exception>
    public static Column Bind(Column schema, IReadOnlyList<Source> fields, int rank)
    {
        var evolution = new SchemaEvolution(rank, Math.Max(schema.LastId, KafkaColumns.Error));
        Column evolved = evolution.BindFields(schema, fields);
        return evolution._lastId <= ColumnsMax
            ? evolved
            : throw new SchemaException($"With the record's schema, the table would have more than {ColumnsMax} columns.");
    }

    private static bool Accepts(Column column, Source source) =>
        source.IsOwn == (column.NamedBy == Column.OwnRank)
        && column.Type.WidenFor(source.Type) is not null
        && (column.Kind == ColumnKind.Struct || column.Children.Zip(source.Children).All(pair => Accepts(pair.First, pair.Second)));

    // Readers compare names without case, and take a dot for a path.
    private static string FreeName(Column parent, IEnumerable<Column> siblings, Source field)
    {
        string wanted = field.Name;
        string name = wanted.Length == 0 ? "_" : string.Concat(wanted.Select(each => char.IsLetterOrDigit(each) ? each : '_'));
        HashSet<string> taken = new(siblings.Select(each => each.Name), StringComparer.OrdinalIgnoreCase);
        taken.UnionWith(parent.Id == 0 && !field.IsOwn ? KafkaColumns.Reserved : []);
        return Enumerable.InfiniteSequence(2, 1).Select(number => $"{name}_v{number}").Prepend(name).First(each => !taken.Contains(each));
    }

    // Returns the position of each field's column, or -1. A number counts more than a name, and a name more than an alias.
    private static int[] Match(ImmutableArray<Column> columns, IReadOnlyList<Source> fields)
    {
        ILookup<string, int> bySource = columns
            .SelectMany((column, position) => column.Sources.Select(source => (source, position)))
            .ToLookup(each => each.source, each => each.position);
        int[] matches = [.. fields.Select(_ => -1)];
        HashSet<int> taken = [];
        Pass(field => field.Tag is null ? [] : bySource[field.Tag]);
        Pass(field => bySource[field.Name].Where(position => columns[position].Name == field.Name));
        Pass(field => bySource[field.Name]);
        Pass(field => field.Aliases.SelectMany(alias => bySource[alias]));
        return matches;

        void Pass(Func<Source, IEnumerable<int>> candidates)
        {
            foreach ((int i, Source field) in fields.Index().Where(each => matches[each.Index] < 0))
            {
                matches[i] = candidates(field)
                    .FirstOrDefault(at => Accepts(columns[at], field) && !HasOtherNumber(columns[at], field) && taken.Add(at), -1);
            }
        }
    }

    // A Protobuf field is its number. If one column took two numbers of a message, a later schema could use both.
    private static bool HasOtherNumber(Column column, Source field) =>
        field.Tag is { } tag
        && column.Sources.Any(source =>
            source != tag && source.AsSpan().StartsWith(tag.AsSpan(0, tag.IndexOf('#', StringComparison.Ordinal) + 1))
        );

    private Column BindFields(Column parent, IReadOnlyList<Source> fields)
    {
        List<Column> columns = [.. parent.Children];
        foreach ((Source field, int position) in fields.Zip(Match(parent.Children, fields)))
        {
            if (position < 0)
            {
                columns.Add(
                    Remember(Create(field, FreeName(parent, columns, field)), field) with
                    {
                        NamedBy = field.IsOwn ? Column.OwnRank : _rank,
                    }
                );
                continue;
            }
            Column column = BindValue(columns[position], field);
            if (!column.Sources.Contains(field.Name) && _rank > column.NamedBy)
            {
                string name = FreeName(parent, columns.Where(other => other.Id != column.Id), field);
                column = column with { Name = name, NamedBy = _rank };
            }
            columns[position] = Remember(column, field);
        }
        return WithChildren(parent, columns);
    }

    private static Column Remember(Column column, Source field) =>
        field.Aliases.Prepend(field.Name).Append(field.Tag).OfType<string>().Except(column.Sources).ToArray() is [_, ..] added
            ? column with
            {
                Sources = column.Sources.AddRange(added),
            }
            : column;

    private static Column WithChildren(Column column, List<Column> children) =>
        children.SequenceEqual(column.Children, ReferenceEqualityComparer.Instance) ? column : column with { Children = [.. children] };

    private Column BindValue(Column column, Source source)
    {
        source.ColumnId = column.Id;
        ColumnType type = column.Type.WidenFor(source.Type)!.Value;
        return column.Kind == ColumnKind.Struct ? BindFields(column, source.Children)
            : type != column.Type ? column with { Type = type }
            : WithChildren(column, [.. column.Children.Zip(source.Children, BindValue)]);
    }

    private Column Create(Source source, string name)
    {
        var column = new Column(source.ColumnId = ++_lastId, name, source.Type);
        return column.Kind switch
        {
            ColumnKind.Struct => BindFields(column, source.Children),
            ColumnKind.List => column with { Children = [Create(source.Children[0], "element")] },
            ColumnKind.Map => column with
            {
                Children = [Create(source.Children[0], "key") with { IsRequired = true }, Create(source.Children[1], "value")],
            },
            _ => column,
        };
    }
}
