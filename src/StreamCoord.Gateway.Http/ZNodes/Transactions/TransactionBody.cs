using System.Runtime.InteropServices;
using System.Text.Json;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>The body of a transaction request: <c>{"records":[…],"ops":[…]}</c>. Immutable.</summary>
/// <param name="Records">The records, with their topics, in their order.</param>
/// <param name="Operations">The znode operations.</param>
internal sealed record TransactionBody(
    IReadOnlyList<(string Topic, ProduceRecord Record)> Records,
    IReadOnlyList<WriteOperation> Operations
)
{
    /// <summary>Parses the body.</summary>
    /// <param name="body">The body.</param>
    /// <param name="recordsMax">The maximum number of records.</param>
    /// <param name="options">The limits of the tree.</param>
    /// <param name="nowMs">The default record timestamp.</param>
    /// <exception cref="RequestException">The body is malformed or exceeds a limit.</exception>
    public static TransactionBody Read(JsonElement body, int recordsMax, ZNodeOptions options, long nowMs)
    {
        if (
            body.ValueKind != JsonValueKind.Object
            || !body.TryGetProperty("records", out JsonElement records)
            || records.ValueKind != JsonValueKind.Array
            || !body.TryGetProperty("ops", out JsonElement operations)
            || operations.ValueKind != JsonValueKind.Array
        )
        {
            throw new RequestException(GatewayErrors.Unprocessable("""The body needs two arrays: {"records":[…],"ops":[…]}."""));
        }
        if (records.GetArrayLength() > recordsMax)
        {
            throw new RequestException(
                GatewayErrors.Unprocessable(
                    $"The transaction has {records.GetArrayLength()} records: the limit is {recordsMax} "
                        + $"({HttpGatewayOptions.Section}:{nameof(HttpGatewayOptions.ProduceBatchEntriesMax)})."
                )
            );
        }
        return new TransactionBody(
            [.. records.EnumerateArray().Select(record => (TopicOf(record), ProduceRecordParser.Parse(record, nowMs)))],
            MultiBody.ReadOperations(JsonMarshal.GetRawUtf8Value(operations), options)
        );
    }

    private static string TopicOf(JsonElement record) =>
        record.ValueKind == JsonValueKind.Object
        && record.TryGetProperty("topic", out JsonElement topic)
        && topic.ValueKind == JsonValueKind.String
        && topic.GetString() is { Length: > 0 } name
            ? name
            : throw new RequestException(GatewayErrors.Unprocessable("Each record needs a 'topic'."));
}
