using System.Globalization;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.WebConsole.State;

/// <summary>The current URL, which holds all state of a page, and the links that lead on from it. Immutable.</summary>
/// <param name="relative">The URL without the console's root.</param>
/// <param name="localZone">The browser's time zone.</param>
internal sealed class PageUrl(string relative, TimeZoneInfo localZone)
{
    private readonly Dictionary<string, StringValues> _query = QueryHelpers.ParseQuery(
        relative.Split('#')[0].Split('?', 2).ElementAtOrDefault(1)
    );

    public string Page { get; } = relative.Split('?', '#')[0];

    public TimeZoneInfo Zone => this["tz"] == "utc" ? TimeZoneInfo.Utc : localZone;

    public string? this[string name] => _query.GetValueOrDefault(name) is [{ Length: > 0 } value, ..] ? value : null;

    public IEnumerable<(string, object?)> Formats => Pick("key_format", "value_format");

    /// <summary>Asks for readable keys and values, in the formats that this page has chosen.</summary>
    public Decoding Readable => new(Decoding.Readable, this["key_format"], this["value_format"]);

    public static string Download(string source) => ApiClient.Query("actions/download", ("source", source));

    public long? Number(string name) => long.TryParse(this[name], CultureInfo.InvariantCulture, out long number) ? number : null;

    /// <summary>Selects parameters, to keep them in a link.</summary>
    public IEnumerable<(string, object?)> Pick(params string[] names) => names.Select(name => (name, (object?)this[name]));

    /// <summary>Links to this page with some parameters changed. Null removes one.</summary>
    public string With(params (string Name, object? Value)[] changes) =>
        ApiClient.Query($"./{Page}", [.. Pick([.. _query.Keys.Except(changes.Select(change => change.Name))]), .. changes]);

    /// <summary>Links to a page, keeping only the time zone.</summary>
    public string To(string page, params IEnumerable<(string, object?)> parameters) =>
        ApiClient.Query($"./{page}", [.. parameters, .. Pick("tz")]);

    public string To(RecordPreview record) =>
        To("record", [("topic", record.Topic), ("partition", record.Partition), ("offset", record.Offset), .. Formats]);

    public string ToSchema(string subject, int version) => To("schema", ("name", subject), ("version", version));

    public string ToEdit(RecordPreview record) =>
        To("produce", [("name", record.Topic), ("partition", record.Partition), ("offset", record.Offset), .. Formats]);

    /// <summary>Writes a selection as a query string, with the formats that this page has chosen.</summary>
    public string Conditions(RecordSelection selection) =>
        (selection with { KeyFormat = Readable.KeyFormat, ValueFormat = Readable.ValueFormat, Isolation = this["isolation"] }).ToQuery();

    /// <summary>The route of a record, with as much of it as can be edited.</summary>
    public ApiRoute<RecordDetail> RouteOf(string topic, long partition, long offset) =>
        RecordApi.Describe(topic, partition, offset, Readable, EditedBytes.SizeBytesMax);

    public string To(Subject subject) =>
        subject.Kind switch
        {
            "schema" when subject.Name is "" or [.., ':'] => To("schemas"),
            "topic" or "group" or "session" or "schema" or "queue" => To(subject.Kind, ("name", subject.Name)),
            "znode" => To("znodes", ("name", subject.Name)),
            "user" or "token" or "acl" or "quota" or "team" => To("access", ("tab", $"{subject.Kind}s")),
            "subscription" => To("clients", ("tab", "subscriptions")),
            "mirror" => To("mirrors"),
            "tier" => To("tier"),
            _ => To("brokers"),
        };
}
