using System.Text;
using StreamCoord.Schemas.Formats;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Rows;

namespace StreamCoord.Tables.Decoding;

/// <summary>One of Debezium's change events, in any format. Its <c>after</c> is the row. Not thread-safe.</summary>
internal sealed class ChangeEnvelope : IDisposable
{
    // The other fields must be read too, and are dropped with the next event.
    private readonly RowBuffer _others;
    private readonly Leaf _operation;

    public ChangeEnvelope(Source root)
    {
        Row = Find(root, "after")!;
        Source[] others = [.. root.Children.Except([Row])];
        _others = new(SchemaEvolution.Bind(KafkaColumns.Initial, others, 0));
        Array.ForEach(others, other => other.Attach(_others, null));
        _operation = Find(root, "op")!.Target!.Leaves[0];
    }

    public Source Row { get; }

    /// <summary>An app's own record can have the same three fields, and must not lose its others.</summary>
    public static bool Describes(Source root) =>
        (Find(root, "after")?.Type.Kind, Find(root, "op")?.Type.Kind, Find(root, "source"))
            is (ColumnKind.Struct, ColumnKind.String, { } source)
        && (
            Find(source, "connector") is not null
            || root.Children.All(field =>
                field.Name is "before" or "after" or "source" or "op" or "transaction" or "ts_ms" or "ts_us" or "ts_ns"
            )
        );

    public void Reset()
    {
        _others.DropRow();
        Row.HasBegun = false;
    }

    /// <summary>Whether the event that was just read deletes its key.</summary>
    /// <exception cref="SchemaException">It neither deletes a row nor has one.</exception>
    public bool IsDeletion() =>
        _operation.Bytes.SequenceEqual("d"u8)
        || (
            Row.HasBegun
                ? false
                : throw new SchemaException($"Its change event '{Encoding.UTF8.GetString(_operation.Bytes)}' has no row in 'after'.")
        );

    public void Dispose() => _others.Dispose();

    private static Source? Find(Source root, string name) => root.Children.FirstOrDefault(field => field.Name == name);
}
