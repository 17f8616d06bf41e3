using System.Text;
using System.Text.Unicode;
using StreamCoord.Records;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Rows;

namespace StreamCoord.Tables.Translation;

/// <summary>Writes the columns that every row has.</summary>
internal sealed class KafkaWriters(RowBuffer rows)
{
    /// <summary>The end of the year 9999.</summary>
    public const long TimestampMsMax = 253_402_300_799_999;

    private readonly ColumnWriter _partition = rows[KafkaColumns.Partition];
    private readonly ColumnWriter _offset = rows[KafkaColumns.Offset];
    private readonly ColumnWriter _timestamp = rows[KafkaColumns.Timestamp];
    private readonly ColumnWriter _key = rows[KafkaColumns.Key];
    private readonly ColumnWriter _headers = rows[KafkaColumns.Headers];

    public void Write(int partition, in RecordSlice record)
    {
        _partition.Add(partition);
        _offset.Add(record.Offset.Value);
        if (record.TimestampMs >= 0 && record.TimestampMs <= TimestampMsMax)
        {
            _timestamp.Add(record.TimestampMs * 1_000);
        }
        if (record.Key is { } key)
        {
            _key.Add(key.Span);
        }
        _headers.Begin();
        foreach (RecordHeaderView header in record.HeaderCount == 0 ? default : record.Headers)
        {
            _headers.NextItem();
            Write(_headers.Children[0], header);
        }
        _headers.End();
    }

    private static void Write(ColumnWriter item, RecordHeaderView header)
    {
        item.Begin();
        item.Children[0].Add(Utf8.IsValid(header.NameUtf8) ? header.NameUtf8 : Encoding.UTF8.GetBytes(header.Name));
        if (!header.Value.IsNull)
        {
            item.Children[1].Add(header.Value.Span);
        }
        item.End();
    }
}
