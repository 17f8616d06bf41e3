using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.WebConsole.State;

/// <summary>The key or the value of a record that is being typed.</summary>
internal sealed class PartDraft(string name)
{
    // The schema of the record that is being corrected, which is written with the same one.
    private SchemaUse? _original;

    // The topic's latest schema for this part.
    private SchemaDetail? _latest;

    public EditedBytes Content { get; private set; } = new();

    /// <summary>Auto uses the topic's schema if there is one, and otherwise text.</summary>
    public string Format { get; set; } = "auto";

    public string? Schema =>
        Effective != "schema" ? null
        : _original is not null ? $"{_original.Subject}, version {_original.Version}"
        : _latest is null ? null
        : $"{_latest.Subject.Name}, version {_latest.Version.Number}";

    public PartEncoding Encoding =>
        Effective == "schema" && _original is not null ? new(Effective, $"{_original.Id}", _original.Message) : new(Effective);

    private string Effective =>
        Format != "auto" ? Format
        : _latest is null ? "text"
        : "schema";

    public void StartFrom(BytesPreview? bytes)
    {
        if (bytes?.Readable is not { } readable)
        {
            return;
        }
        Content = readable.Format is "text" or "json" ? new(bytes) : new() { Text = IndentedJson.Of(readable.Text) ?? readable.Text };
        (Format, _original) = (Content.IsHex ? "hex" : readable.Format, readable.Schema);
    }

    /// <summary>Looks up the topic's schema. Its sample never replaces what was typed.</summary>
    public async Task FindSchemaAsync(ApiClient api, string topic, bool offersSample)
    {
        // The list leaves out what the caller may not read, where a lookup would fail.
        string subject = $"{topic}-{name}";
        Page<SubjectSummary> listed = await api.SendAsync(SchemaApi.List().With(filter: subject, limit: 1_000), default);
        SchemaDetail? found = listed.Items.Any(each => each.Name == subject && !each.IsDeleted && !each.IsInferred)
            ? await api.SendAsync(SchemaApi.Describe(subject), default)
            : null;
        Content.Text = offersSample && Content.Text == (_latest?.Sample ?? "") ? found?.Sample ?? "" : Content.Text;
        _latest = found;
    }
}
