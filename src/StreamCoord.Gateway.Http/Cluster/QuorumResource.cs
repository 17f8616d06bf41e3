using System.Data.Common;
using StreamCoord.Brokers;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>Handles /v1/quorum: describes and changes the voters. Thread-safe.</summary>
internal sealed class QuorumResource(IQuorum? quorum = null)
{
    private IQuorum Quorum =>
        quorum
        ?? throw new RequestException(
            GatewayErrors.NotFound("There is no quorum: this silo runs standalone or on PostgreSQL, without StreamCoord:Cluster:Nodes.")
        );

    public async Task GetAsync(HttpContext context)
    {
        QuorumDescription description = await RequireMajorityAsync(Quorum.DescribeAsync());
        await JsonReply.WriteAsync(context, StatusCodes.Status200OK, writer =>
        {
            writer.WriteStartObject();
            writer.WriteNumber("term", description.Term);
            writer.WriteNumber("commit_index", description.CommitIndex);
            writer.WriteStartArray("members");
            foreach (QuorumNode member in description.Members)
            {
                writer.WriteStartObject();
                writer.WriteNumber("broker_id", member.Node.Value);
                writer.WriteString("address", member.Address);
                writer.WriteBoolean("is_voter", member.IsVoter);
                writer.WriteBoolean("is_leader", member.IsLeader);
                writer.WriteBoolean("is_alive", member.IsLive);
                writer.WriteEndObject();
            }
            writer.WriteEndArray();
            writer.WriteEndObject();
        });
    }

    public Task PutAsync(HttpContext context) => ChangeAsync(context, Quorum.AddVoterAsync);

    public Task DeleteAsync(HttpContext context) => ChangeAsync(context, Quorum.RemoveVoterAsync);

    private static async Task<T> RequireMajorityAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (DbException failure)
        {
            throw new RequestException(GatewayErrors.Unavailable(failure.Message));
        }
    }

    private async Task ChangeAsync(HttpContext context, Func<NodeId, Task<string?>> change)
    {
        if (await RequireMajorityAsync(change(RequestParameters.Broker(context))) is { } refusal)
        {
            throw new RequestException(GatewayErrors.OfStatus(StatusCodes.Status409Conflict, refusal));
        }
        await GetAsync(context);
    }
}
