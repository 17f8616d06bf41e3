using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Gateway.Http.Access;
using StreamCoord.Gateway.Http.Description;
using StreamCoord.Gateway.Http.Resources;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>Maps the routes that change a cluster's voters and number of replicas.</summary>
internal static class ResizeEndpoints
{
    private const string Json = "application/json";
    private const string Voter = "/v1/quorum/voters/{broker}";

    public static void MapResizing(this IEndpointRouteBuilder routes)
    {
        QuorumResource quorum = routes.ServiceProvider.GetRequiredService<QuorumResource>();
        var alter = new ClusterNeeds(AclOperation.Alter);
        var changed = new ApiAnswer(StatusCodes.Status200OK, Json, "The quorum. 409 if a silo that the change needs is not running.");
        routes.Map(
            "GET",
            "/v1/quorum",
            quorum.GetAsync,
            "Brokers",
            "Describe the quorum; 404 if there is none, 503 without a majority",
            new ClusterNeeds(AclOperation.Describe),
            new ApiAnswer(
                StatusCodes.Status200OK,
                Json,
                "term, commit_index, members: [{broker_id, address, is_voter, is_leader, is_alive}]."
            )
        );
        routes.Map("PUT", Voter, quorum.PutAsync, "Brokers", "Make a running silo a voter", alter, changed);
        routes.Map("DELETE", Voter, quorum.DeleteAsync, "Brokers", "Make a silo an observer, or remove a stopped one", alter, changed);
        routes.Map(
            "POST",
            "/v1/topics:replicate",
            ReplicaIncreaseResource.PostAsync,
            "Topics",
            "Raise the replication factor of all topics; repeat to see progress",
            alter,
            new ApiParameter("factor", "query", "The minimum number of replicas. Required."),
            new ApiAnswer(StatusCodes.Status200OK, Json, "partitions_left.")
        );
    }
}
