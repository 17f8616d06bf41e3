using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>The routes of the consumers of /v1.</summary>
internal static class GroupConsumerRoutes
{
    public static void MapGroupConsumerRoutes(this IEndpointRouteBuilder routes)
    {
        const string Consumer = "/v1/groups/{group}/consumers/{instance}";
        const string Tag = "Consumers";
        GroupConsumerResource consumers = routes.ServiceProvider.GetRequiredService<GroupConsumerResource>();
        var member = new GroupNeeds(AclOperation.Read);
        var done = new ApiAnswer(StatusCodes.Status204NoContent, null, "Done.");
        routes.MapModel(
            "PUT",
            Consumer,
            consumers.PutAsync,
            Tag,
            "Join a group, in place of any consumer with this name",
            member,
            ApiBody.Of<ConsumerCreation>(
                "from is earliest (the default) or latest. It applies to a topic for which the group has no offsets."
            )
        );
        routes.Map(
            "POST",
            $"{Consumer}/poll",
            consumers.PollAsync,
            Tag,
            "Get the records after the last commit",
            member,
            RecordTransfer.Out,
            new ApiParameter("wait_ms", ParameterKind.Number, "How long to wait for a record: up to 30000, default 10000."),
            new ApiParameter("limit", ParameterKind.Number, "The most records: 1 to 100000, default 500."),
            new ApiParameter("max_bytes", ParameterKind.Number, "Approximate limit, default 1048576. At least one record is returned."),
            Records.RecordDecoder.Parameter,
            Records.RecordFormats.KeyParameter,
            Records.RecordFormats.ValueParameter,
            Routes.Ok.Of<PolledRecords>()
        );
        routes.Map(
            "POST",
            $"{Consumer}/commit",
            consumers.CommitAsync,
            Tag,
            "Commit the records of the last poll",
            member,
            ApiBody.Of<PollReceipt>(),
            done with
            {
                Description = "Committed. 409 if the records will be delivered again.",
            }
        );
        routes.Map(
            "DELETE",
            Consumer,
            routes.ServiceProvider.GetRequiredService<V2ConsumerResource>().DeleteAsync,
            Tag,
            "Leave the group",
            member,
            done
        );
    }
}
