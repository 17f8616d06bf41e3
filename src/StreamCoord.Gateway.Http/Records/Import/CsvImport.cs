using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using CsvHelper;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Imports CSV. The first row is the header; every other row becomes a record whose value is a JSON object of its columns. Empty rows are
/// skipped. CsvHelper finds the separator. Used by one import.
/// </summary>
internal sealed class CsvImport : IDisposable
{
    private const string QuoteAdvice = "A quote inside a cell must be written twice.";
    private const string HeaderAdvice = "Remove any lines above the header, or name the separator in a first line such as sep=;";

    private readonly ImportBody _body;
    private readonly ImportTarget _target;
    private readonly ImportBatches _batches;
    private readonly ImportProgress _progress;
    private readonly CsvReader _csv;
    private readonly PooledBuffer _value = new();
    private readonly Utf8JsonWriter _json = new(Stream.Null, JsonReply.WriterOptions);

    // What is wrong with the quotes of the current row, if anything.
    private CsvMalformedReason? _fault;

    public CsvImport(ImportBody body, ImportTarget target, ImportBatches batches, ImportProgress progress)
    {
        (_body, _target, _batches, _progress) = (body, target, batches, progress);
        var options = new CsvReaderOptions
        {
            HasHeader = false,
            TrimWhitespace = true,
            TrackLineNumbers = true,
            MaxRecordSize = (int)target.LineBytesMax,
            OnMalformedRecord = row => _fault = row.Reason,
        };
        _csv = CsvReader.Create(body.AsStream(leaveOpen: true), options);
    }

    /// <summary>Reads to the end.</summary>
    /// <param name="keyColumn">The key column, or null for records without a key.</param>
    /// <param name="stop">Cancels the import.</param>
    /// <exception cref="LineException">A row is invalid. The progress is at its first line.</exception>
    public async Task ReadAsync(string? keyColumn, CancellationToken stop)
    {
        if (await ReadRowAsync(stop) is not (> 0 and var columnCount))
        {
            return;
        }
        string[] columns = ReadHeader(columnCount);
        int? key = keyColumn is null ? null : FindKey(columns, keyColumn);
        char[] rivals = _csv.Separator == ',' ? FindOtherSeparators() : [];
        JsonEncodedText[] names = Array.ConvertAll(columns, name => JsonEncodedText.Encode(name, JsonReply.WriterOptions.Encoder));
        for (bool isFirst = true; await ReadRowAsync(stop) is > 0 and var cellCount; isFirst = false)
        {
            if (isFirst)
            {
                RequireSureSeparator(columns, rivals);
            }
            RequireColumns(columns, cellCount);
            await AppendAsync(names, key);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _csv.Dispose();
        _json.Dispose();
        _value.Dispose();
    }

    /// <summary>Moves to the next row that is not empty, and counts its cells up to the last filled one. Returns 0 at the end.</summary>
    private async ValueTask<int> ReadRowAsync(CancellationToken stop)
    {
        try
        {
            for (_fault = null; await _csv.ReadAsync(stop); _fault = null)
            {
                _progress.MoveTo(_csv.LineNumber);
                RequireWellFormed();
                int count = _csv.FieldCount;
                while (count > 0 && Cell(count - 1).IsEmpty)
                {
                    count--;
                }
                if (count > 0)
                {
                    return count;
                }
            }
            return 0;
        }
        catch (CsvFormatException tooLong)
        {
            _progress.MoveTo(tooLong.LineNumber);
            GatewayError error = ImportErrors.TooLong(_target.LineBytesMax + 1, _target);
            throw new LineException(error with { Detail = $"{error.Detail} If it looks shorter, a quoted cell does not end." });
        }
    }

    private void RequireWellFormed()
    {
        if (!Utf8.IsValid(_csv.RawRecord))
        {
            throw Refusal("The row is not valid UTF-8. Specify the encoding, such as charset=windows-1252 or --encoding windows-1252.");
        }
        // A quote within an unquoted cell, as in 5" pipe, is text. But it can hide a fault, as CsvHelper reports only a row's first.
        if (_fault == CsvMalformedReason.StrayQuote)
        {
            _fault = Enumerable.Range(0, _csv.FieldCount).Any(IsBadlyQuoted) ? CsvMalformedReason.TextAfterClosingQuote : null;
        }
        if (_fault is not null)
        {
            throw Refusal(
                _fault == CsvMalformedReason.UnterminatedQuote
                    ? $"A quoted cell does not end, so the file may be cut off. {QuoteAdvice}"
                    : $"A quoted cell does not end at a separator. {QuoteAdvice}"
            );
        }
    }

    private string[] ReadHeader(int count)
    {
        string[] names = [.. Enumerable.Range(0, count).Select(column => Encoding.UTF8.GetString(Cell(column)))];
        if (names is [['s' or 'S', 'e' or 'E', 'p' or 'P', '=', _] hint])
        {
            throw Refusal($"'{hint}' cannot name the separator. That line must be the first, without quotes, and name an ASCII character.");
        }
        return names.Contains("") || names.Distinct(StringComparer.OrdinalIgnoreCase).Count() < count
            ? throw Refusal($"The first row must contain unique, non-empty column names, but it is {Quoted(names)}. {HeaderAdvice}")
            : names;
    }

    private static int FindKey(string[] columns, string name) =>
        Array.FindIndex(columns, column => column.Equals(name, StringComparison.OrdinalIgnoreCase)) is >= 0 and var key
            ? key
            : throw Refusal(
                $"There is no column '{name}' for the key; the header row is {Quoted(columns)}. "
                    + "Remove any lines above the header, or specify another column."
            );

    // Commas also occur in names, titles and numbers. With Item;Price, net above Pear;1,50 they look as regular as the separator does.
    private void RequireSureSeparator(string[] columns, char[] rivals)
    {
        char[] others = FindOtherSeparators();
        if (others.Intersect(rivals).ToArray() is [var rival, ..])
        {
            throw Refusal(
                $"The separator may be a comma or '{rival}', because the header and this row have both. "
                    + $"If it is a comma, quote the column names. Otherwise add the first line sep={rival}"
            );
        }
        if (others.Length > 0 && _csv.FieldCount == 1 && columns.Length > 1)
        {
            throw Refusal($"The first row, {Quoted(columns)}, seems to be a title, because this row has another separator. {HeaderAdvice}");
        }
    }

    private void RequireColumns(string[] columns, int cellCount)
    {
        if (cellCount > columns.Length)
        {
            throw Refusal(
                $"The row has {cellCount} columns, but the header row has {columns.Length}. "
                    + (
                        columns.Length == 1
                            ? $"The first row, {Quoted(columns)}, seems to be a title. {HeaderAdvice}"
                            : $"It is {Quoted(columns)}. Remove any lines above the header, or quote cells that contain the separator."
                    )
            );
        }
        // Some programs omit the empty cells at the end of a row, but they end the row with a line break.
        if (_csv.FieldCount < columns.Length && _csv.ByteOffset + _csv.RawRecord.Length == _body.ConsumedBytes)
        {
            throw Refusal(
                $"The file seems to be cut off: its last row has {_csv.FieldCount} of {columns.Length} columns and no line break. "
                    + "Send the whole file, or add the line break if the other cells are empty."
            );
        }
    }

    private async ValueTask AppendAsync(JsonEncodedText[] names, int? keyColumn)
    {
        NullableBytes key = KeyOf(keyColumn);
        if (_target.IsCompacted && key.Span.IsEmpty)
        {
            throw new LineException(ImportErrors.NoKey(_target));
        }
        int? partition = _target.Partition ?? (key.IsNull ? null : Partitioner.ForKey(key.Span, _target.PartitionCount));

        // Resume tokens identify a row by its last line.
        _progress.MoveTo(_csv.LineNumber + _csv.RawRecord.Count((byte)'\n'));
        if (_progress.IsMissing(partition))
        {
            WriteValue(names);
            long recordBytes = RecordBatchBuilder.RecordSizeBytesMax(key.Span.Length, _value.WrittenBytes);
            if (!_target.Fits(recordBytes))
            {
                _progress.MoveTo(_csv.LineNumber);
                throw new LineException(ImportErrors.TooLong(_value.WrittenBytes, _target));
            }
            RecordBatchBuilder builder = await _batches.ForAsync(partition, recordBytes);
            builder.Append(_body.ReadAtMs, KeyOf(keyColumn), _value.WrittenSpan);
        }
        _progress.EndLine();
    }

    private void WriteValue(JsonEncodedText[] names)
    {
        _value.Truncate(0);
        _json.Reset(_value);
        _json.WriteStartObject();
        for (int column = 0; column < names.Length; column++)
        {
            _json.WriteString(names[column], Cell(column));
        }
        _json.WriteEndObject();
        _json.Flush();
    }

    // An empty cell is an empty key, but one that only empty cells follow is none, as if the row had omitted it.
    private NullableBytes KeyOf(int? keyColumn)
    {
        for (int column = keyColumn ?? int.MaxValue; column < _csv.FieldCount; column++)
        {
            if (!Cell(column).IsEmpty)
            {
                return Cell(keyColumn!.Value);
            }
        }
        return NullableBytes.Null;
    }

    /// <summary>Returns a cell with LF as its line breaks. CsvHelper trims only ASCII, so this also trims no-break spaces.</summary>
    private ReadOnlySpan<byte> Cell(int column)
    {
        ReadOnlySpan<byte> cell = _csv.GetSpan(column);
        if (cell is not ([>= 0x80, ..] or [.., >= 0x80]) && !cell.Contains((byte)'\r'))
        {
            return cell;
        }
        string text = Encoding.UTF8.GetString(cell).Replace("\r\n", "\n", StringComparison.Ordinal);
        return Encoding.UTF8.GetBytes(IsQuoted(column) ? text : text.Trim());
    }

    private bool IsQuoted(int column) => _csv.GetRawSpan(column).TrimStart(" \t"u8) is [(byte)'"', ..];

    private bool IsBadlyQuoted(int column) =>
        IsQuoted(column) && _csv.GetRawSpan(column).Trim(" \t"u8) is var raw && (raw[^1] != '"' || raw.Count((byte)'"') % 2 != 0);

    private char[] FindOtherSeparators() =>
        [
            .. ",;\t|".Where(other =>
                Enumerable.Range(0, _csv.FieldCount).Any(column => !IsQuoted(column) && _csv.GetSpan(column).Contains((byte)other))
            ),
        ];

    private static string Quoted(string[] cells) => $"'{string.Join(", ", cells)}'";

    private static LineException Refusal(string detail) => new(GatewayErrors.InvalidRequest(detail));
}
