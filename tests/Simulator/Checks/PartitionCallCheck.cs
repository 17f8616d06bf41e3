using Orleans.Serialization.Invocation;
using StreamCoord.Grains.Cluster;
using StreamCoord.Records;
using StreamCoord.Simulator.GrainRuntime;

namespace StreamCoord.Simulator.Checks;

/// <summary>Shows a <see cref="PartitionCheck"/> what its partition's grains acknowledge and serve, even if the reply is lost.</summary>
internal static class PartitionCallCheck
{
    public static async ValueTask<Response> InvokeAsync(SimulatedSilo silo, GrainCall call)
    {
        object? request = call.Request.GetArgumentCount() == 1 ? call.Request.GetArgument(0) : null;
        if (request is not (AppendRequest or FetchRequest))
        {
            return await call.Request.Invoke();
        }
        PartitionCheck check = silo.Cluster.Find(PartitionOf(call.Target));
        if (request is FetchRequest && check.ReplicaOn(silo.Machine) is { IsLeading: true } leader && leader.Admission.CheckRead() is null)
        {
            check.Serves(leader);
        }
        Response response = await call.Request.Invoke();
        switch (request, response.Exception is null ? response.Result : null)
        {
            case (_, FetchReply fetched):
                check.Read(silo, fetched.Data.Bytes.Span);
                break;
            case (AppendRequest { Acks: RequiredAcks.All } append, AppendReply { Error: ErrorCode.None }) when IsStamped(append.Data):
                check.Acknowledged(append.Data.Bytes.Span);
                break;
        }
        return response;
    }

    private static TopicPartition PartitionOf(GrainId grain)
    {
        string key = GrainClasses.Of(grain).Placement is NodePlacement ? NodeKey.Parse($"{grain.Key}").Key : $"{grain.Key}";
        return TopicPartition.TryParse(key, out TopicPartition partition) ? partition : throw NotSimulated.Member($"the key {key}");
    }

    // The leader writes the offset and epoch into its copy of the batch, unless an idempotent producer has sent that before.
    private static bool IsStamped(RecordData batch) =>
        BatchHeader.TryRead(batch.Bytes.Span, out BatchHeader header) && header.LeaderEpoch != LeaderEpoch.Unknown && header.ProducerId < 0;
}
