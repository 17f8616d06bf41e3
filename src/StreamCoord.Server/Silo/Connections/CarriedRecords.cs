using Orleans.Serialization.Invocation;
using StreamCoord.Partitions;
using StreamCoord.Shares;

namespace StreamCoord.Silo.Connections;

/// <summary>Measures the record batches in the calls of the C# client. The grains of topics and partitions count their own. Pure.</summary>
internal static class CarriedRecords
{
    public static long BytesIn(IInvokable request) =>
        request.GetArgumentCount() > 0 && request.GetArgument(0) is AppendRequest append ? append.Data?.Bytes.Length ?? 0 : 0;

    public static long BytesOut(Response? response) =>
        (response is { Exception: null } ? response.Result : null) switch
        {
            FetchReply fetched => fetched.Data.Bytes.Length,
            TakeReply taken => taken.Partitions.Sum(each => (long)each.Data.Bytes.Length),
            KeysReply keys => keys.Results.Sum(each => (long)each.Batches.Length),
            _ => 0,
        };
}
