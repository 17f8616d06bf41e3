using System.Text;
using System.Text.Json;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Imports CSV. The first row is the header; every other row becomes a record whose value is a JSON object of its columns. Empty rows are
/// skipped. Used by one import.
/// </summary>
/// <param name="target">The topic.</param>
/// <param name="batches">Receives the records.</param>
/// <param name="progress">Selects the lines to import.</param>
/// <param name="keyColumn">The key column, or null for records without a key.</param>
internal sealed class CsvLine(ImportTarget target, ImportBatches batches, ImportProgress progress, string? keyColumn)
    : IImportLine,
        IDisposable
{
    private const int TitleRowsMax = 5;

    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private readonly PooledBuffer _value = new();
    private readonly Utf8JsonWriter _json = new(Stream.Null, JsonReply.WriterOptions);
    private char? _separator;
    private List<string>? _columns;
    private int? _key;

    // False from a guessed separator until a row after the header has it too, or too many for a title lack it.
    private bool _isSeparatorSure;
    private int _unsureRows;
    private readonly StringBuilder _begun = new();
    private bool _isOpen;
    private long _firstLine;

    /// <inheritdoc/>
    public bool MayEndInReturns => true;

    /// <inheritdoc/>
    public async ValueTask TakeAsync(ReadOnlyMemory<byte> line, long timestampMs)
    {
        try
        {
            await TakeRowAsync(line, timestampMs);
        }
        catch (LineException)
        {
            progress.BackTo(_firstLine);
            throw;
        }
    }

    /// <inheritdoc/>
    public void End()
    {
        if (_isOpen)
        {
            progress.BackTo(_firstLine);
            throw Unclosed();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _json.Dispose();
        _value.Dispose();
    }

    private async ValueTask TakeRowAsync(ReadOnlyMemory<byte> line, long timestampMs)
    {
        if (ReadRow(line.Span) is not { Count: > 0 } cells)
        {
            return;
        }
        if (_columns is null)
        {
            NameColumns(cells);
            return;
        }
        if (cells.Count > _columns.Count)
        {
            throw Refusal(
                $"The row has {cells.Count} columns, but the header row has {_columns.Count}: '{string.Join(", ", _columns)}'. "
                    + $"Remove any lines above the header, or quote cells that contain the separator."
            );
        }
        string? key = _key is { } column && column < cells.Count ? cells[column] : null;
        if (target.IsCompacted && string.IsNullOrEmpty(key))
        {
            throw new LineException(ImportErrors.NoKey(target));
        }
        await AppendAsync(key is null ? null : Utf8.GetBytes(key), cells, timestampMs);
    }

    private async ValueTask AppendAsync(byte[]? key, List<string> cells, long timestampMs)
    {
        int? partition = target.Partition ?? (key is null ? null : Partitioner.ForKey(key, target.PartitionCount));
        if (!progress.IsMissing(partition))
        {
            return;
        }
        WriteValue(cells);
        long recordBytes = RecordBatchBuilder.RecordSizeBytesMax(key?.Length ?? 0, _value.WrittenBytes);
        if (!target.Fits(recordBytes))
        {
            throw new LineException(ImportErrors.TooLong(_value.WrittenBytes, target));
        }
        RecordBatchBuilder builder = await batches.ForAsync(partition, recordBytes);
        builder.Append(timestampMs, key is null ? NullableBytes.Null : key, _value.WrittenSpan);
    }

    /// <summary>Returns the cells of the row that ends with this line, without trailing empty cells. Null if the row continues.</summary>
    private List<string>? ReadRow(ReadOnlySpan<byte> line)
    {
        try
        {
            string text = Utf8.GetString(line);
            if (_separator is null && CsvRow.NamedSeparator(text) is { } named)
            {
                (_separator, _isSeparatorSure) = (named, true);
                return null;
            }
            return _isOpen ? Continue(text) : Begin(text);
        }
        catch (FormatException exception)
        {
            throw Refusal(exception.Message);
        }
        catch (DecoderFallbackException)
        {
            throw Refusal("The line is not valid UTF-8. Specify the encoding in the content type, such as charset=windows-1252.");
        }
    }

    private List<string>? Begin(string text)
    {
        _firstLine = progress.Line;
        _separator ??= string.IsNullOrWhiteSpace(text) ? null : CsvRow.FindSeparator(text);
        if (!_isSeparatorSure && _columns is not null && !string.IsNullOrWhiteSpace(text))
        {
            RequireSameSeparator(text, _columns);
        }
        List<string>? cells = CsvRow.Parse(text, _separator ?? ',');
        _isOpen = cells is null;
        if (_isOpen)
        {
            _begun.Clear().Append(text);
        }
        return cells;
    }

    // A title such as "Report" or "Report, 2026" passes for a header row, but the rows below it have another separator.
    private void RequireSameSeparator(string row, List<string> columns)
    {
        char found = CsvRow.FindSeparator(row);
        _isSeparatorSure = CsvRow.CountSeparators(row, _separator!.Value) > 0 || ++_unsureRows > TitleRowsMax;
        if (!_isSeparatorSure && CsvRow.CountSeparators(row, found) > 0)
        {
            throw Refusal(
                $"The first row, '{string.Join(", ", columns)}', seems to be a title, because this row has another separator. "
                    + "Remove any lines above the header, or name the separator in a first line such as sep=,"
            );
        }
    }

    private List<string>? Continue(string text)
    {
        _begun.Append('\n').Append(text);
        if (_begun.Length > target.LineBytesMax)
        {
            throw Unclosed();
        }
        // With an even number of quotes, a quoted cell is still open, so reparsing is unnecessary.
        if (CsvRow.CountQuotes(text) % 2 == 0)
        {
            return null;
        }
        List<string>? cells = CsvRow.Parse(_begun.ToString(), _separator!.Value);
        _isOpen = cells is null;
        return cells;
    }

    private void NameColumns(List<string> names)
    {
        if (names.Contains("") || names.Distinct(StringComparer.OrdinalIgnoreCase).Count() < names.Count)
        {
            throw Refusal(
                $"The first row must contain unique, non-empty column names, but it is '{string.Join(", ", names)}'. "
                    + $"Remove any lines above the header."
            );
        }
        if (keyColumn is not null)
        {
            int key = names.FindIndex(name => name.Equals(keyColumn, StringComparison.OrdinalIgnoreCase));
            _key =
                key >= 0
                    ? key
                    : throw Refusal(
                        $"There is no column '{keyColumn}' for the key; the header row is '{string.Join(", ", names)}'. "
                            + $"Remove any lines above the header, or specify another column."
                    );
        }
        _columns = names;
    }

    private void WriteValue(List<string> cells)
    {
        _value.Truncate(0);
        _json.Reset(_value);
        _json.WriteStartObject();
        for (int column = 0; column < _columns!.Count; column++)
        {
            _json.WriteString(_columns[column], column < cells.Count ? cells[column] : "");
        }
        _json.WriteEndObject();
        _json.Flush();
    }

    private static LineException Unclosed() => Refusal("A quoted cell does not end. A quote inside a cell must be written twice.");

    private static LineException Refusal(string detail) => new(GatewayErrors.InvalidRequest(detail));
}
