using System.Collections.Specialized;
using System.Web;

namespace StreamCoord.Api;

/// <summary>
/// The records to search, export or copy; without topics, those of all. A condition is text as the user typed it, which the server checks.
/// </summary>
internal sealed record RecordSelection(
    string[] Topics,
    string? Text = null,
    string? Key = null,
    string? Header = null,
    string? Json = null,
    string? From = null,
    string? To = null,
    string? Partition = null,
    string? FromOffset = null,
    string? ToOffset = null,
    string? KeyFormat = null,
    string? ValueFormat = null,
    string? Isolation = null
)
{
    public QueryParameter[] Parameters =>
        [
            ("topic", Topics),
            QueryParameter.EvenIfEmpty("text", Text),
            QueryParameter.EvenIfEmpty("key", Key),
            QueryParameter.EvenIfEmpty("header", Header),
            QueryParameter.EvenIfEmpty("json", Json),
            QueryParameter.EvenIfEmpty("from", From),
            QueryParameter.EvenIfEmpty("to", To),
            QueryParameter.EvenIfEmpty("partition", Partition),
            QueryParameter.EvenIfEmpty("from_offset", FromOffset),
            QueryParameter.EvenIfEmpty("to_offset", ToOffset),
            QueryParameter.EvenIfEmpty("key_format", KeyFormat),
            QueryParameter.EvenIfEmpty("value_format", ValueFormat),
            ("isolation", Isolation),
        ];

    public static RecordSelection FromQuery(string query)
    {
        NameValueCollection values = HttpUtility.ParseQueryString(query);
        return new(
            values.GetValues("topic") ?? [],
            values["text"],
            values["key"],
            values["header"],
            values["json"],
            values["from"],
            values["to"],
            values["partition"],
            values["from_offset"],
            values["to_offset"],
            values["key_format"],
            values["value_format"],
            values["isolation"]
        );
    }

    public string ToQuery() => QueryParameter.Append("", Parameters);
}
