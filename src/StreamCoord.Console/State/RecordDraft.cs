using System.Text.Json;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.WebConsole.State;

/// <summary>A record that is being typed or corrected.</summary>
internal sealed class RecordDraft
{
    private const int PreviewedHeadersMax = 100;

    private RecordPreview? _original;

    public PartDraft Key { get; } = new("key");

    public PartDraft Value { get; } = new("value");

    public bool IsTombstone { get; set; }

    /// <summary>Lines of name=value.</summary>
    public string Headers { get; set; } = "";

    public int? Partition { get; set; }

    /// <summary>Says what the original has and this record will lack, or null.</summary>
    public string? Omission =>
        (
            _original?.Key?.Readable?.OmitsFields == true ? "key"
            : _original?.Value?.Readable?.OmitsFields == true ? "value"
            : null
        )
            is { } part
            ? $"The original {part} has fields that its schema does not declare. They are not shown, and the new record will lack them. "
                + "To keep them, use Send again on the record's page."
            : null;

    /// <summary>Returns why a record cannot be corrected here, or null.</summary>
    public static string? FindObstacle(RecordPreview record) =>
        record.Headers.Count == PreviewedHeadersMax
        || record
            .Headers.Select(header => header.Value)
            .Concat([record.Key, record.Value])
            .Any(bytes => bytes is { IsCut: true } or { Readable.IsCut: true })
            ? "The record is too large to edit here."
            : null;

    /// <exception cref="FormatException">Only the beginning of the record is known.</exception>
    public void StartFrom(RecordPreview record)
    {
        _original = FindObstacle(record) is { } obstacle ? throw new FormatException(obstacle) : record;
        Key.StartFrom(record.Key);
        Value.StartFrom(record.Value);
        (IsTombstone, Partition) = (record.Value is null, record.Partition);
        // The new record has its schema ids in front, and these headers would take precedence over them.
        Headers = string.Join('\n', record.Headers.Where(header => PartWithIdIn(header)?.Readable?.Schema is null).Select(LineOf));

        BytesPreview? PartWithIdIn(HeaderPreview header) =>
            header.Name == "__key_schema_id" ? record.Key
            : header.Name == "__value_schema_id" ? record.Value
            : null;
    }

    /// <summary>After a change of the key or the topic, the original's partition is no longer the one that its readers expect.</summary>
    public void ForgetPartition() => Partition = Partition == _original?.Partition ? null : Partition;

    /// <summary>Returns a line for an import.</summary>
    /// <exception cref="FormatException">A header has no equals sign.</exception>
    public string ToJson() =>
        JsonSerializer.Serialize(
            new RecordToProduce
            {
                Key = Key.Content.Text.Length == 0 && _original?.Key?.SizeBytes != 0 ? null : Key.Content.Restored,
                Value = IsTombstone ? null : Value.Content.Restored,
                Headers = [.. Headers.Split('\n').Where(line => !string.IsNullOrWhiteSpace(line)).Select(HeaderOf)],
            },
            ApiJson.Default.RecordToProduce
        );

    private static string LineOf(HeaderPreview header) => $"{header.Name}={BytesText.Line(header.Value)}".ReplaceLineEndings(" ");

    // A line that was not changed keeps its exact bytes.
    private HeaderData HeaderOf(string line)
    {
        if (_original?.Headers.FirstOrDefault(header => LineOf(header) == line) is (var name, var value))
        {
            return value is null ? new(name) : new(name, ValueBase64: BytesText.Raw(value));
        }
        ConfigBody typed = Format.ParsePairs(line)[0];
        // A header that was shown in hex is still read as hex.
        return
            typed.Value is ['0', 'x', .. var digits]
            && _original?.Headers.Any(header => header.Name == typed.Name && header.Value is { } bytes && !BytesText.IsText(bytes)) == true
            ? new(typed.Name!, ValueBase64: Convert.FromHexString(digits))
            : new(typed.Name!, typed.Value);
    }
}
