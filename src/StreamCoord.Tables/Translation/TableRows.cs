using StreamCoord.Records;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Decoding;
using StreamCoord.Tables.Rows;

namespace StreamCoord.Tables.Translation;

/// <summary>How a table's records become rows.</summary>
/// <param name="Layout">The table's layout.</param>
/// <param name="IsUpsert">Whether each key has one row.</param>
/// <param name="Decodes">The topic's <c>streamcoord.table.decode</c>.</param>
internal readonly record struct RowRules(TableLayout Layout, bool IsUpsert, bool Decodes);

/// <summary>A column of text that is no field of a record. It has no target until it is bound.</summary>
internal sealed class OwnColumn : Source
{
    public OwnColumn(string name) => (Name, IsOwn) = (name, true);
}

/// <summary>
/// The rows of one commit, whose schema grows with the records. A change of schema replaces the buffer, so it must happen between rows.
/// Not thread-safe.
/// </summary>
internal sealed class TableRows(Column schema) : IDisposable
{
    private readonly HashSet<Source> _attached = [];
    private KafkaWriters? _writers;

    public RowBuffer Buffer { get; private set; } = new(schema);

    public RestWriter Rest { get; } = new();

    /// <summary>Whether the schema of a value has ever added a column.</summary>
    public bool HasFields { get; private set; } = HasFieldsIn(schema);

    public void AddColumns(IReadOnlyList<Source> fields, int rank) => Evolve(SchemaEvolution.Bind(Buffer.Schema, fields, rank));

    /// <summary>Lets a source write to this and all later buffers. A key needs no rest, because the table also has its bytes.</summary>
    public void Attach(Source root)
    {
        _attached.Add(root);
        root.Attach(Buffer, root.IsOwn ? null : Rest);
    }

    public void Detach(Source root) => _attached.Remove(root);

    public ColumnWriter Ensure(OwnColumn column)
    {
        if (column.Target is null)
        {
            AddColumns([column], 0);
            Attach(column);
        }
        return column.Target!;
    }

    public void EnsureValueBytes() =>
        Evolve(Buffer.Find(KafkaColumns.Value) is null ? KafkaColumns.WithValue(Buffer.Schema) : Buffer.Schema);

    public void EndRow(int partition, in RecordSlice record)
    {
        (_writers ??= new KafkaWriters(Buffer)).Write(partition, record);
        Buffer.EndRow();
    }

    public void Dispose() => Buffer.Dispose();

    private static bool HasFieldsIn(Column schema) =>
        schema.Children.Any(column => column is { Id: > KafkaColumns.Error, NamedBy: not Column.OwnRank });

    private void Evolve(Column evolved)
    {
        if (!ReferenceEquals(evolved, Buffer.Schema))
        {
            (Buffer, _writers, HasFields) = (Buffer.MoveTo(evolved), null, HasFieldsIn(evolved));
            _attached.ToList().ForEach(Attach);
        }
    }
}
