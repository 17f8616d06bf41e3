using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Deletes groups that have no members, with their offsets.</summary>
internal sealed class DeleteGroupsHandler(IGrainFactory grains) : ApiHandler<DeleteGroupsRequest, DeleteGroupsResponse>
{
    /// <inheritdoc/>
    protected override async Task<DeleteGroupsResponse> HandleAsync(DeleteGroupsRequest request, KafkaRequestContext context) =>
        new() { Results = await Task.WhenAll(request.GroupsNames.Distinct().Select(group => DeleteAsync(group, context.Access))) };

    private async Task<DeleteGroupsResponse.DeletableGroupResult> DeleteAsync(string group, IAccess access)
    {
        GroupReply reply = access.CheckOffsetsOf(AclOperation.Delete, group) is { } refusal
            ? new GroupReply(refusal, null)
            : await grains.GetGrain<IConsumerGroupGrain>(GroupKey.Of(group)).Delete();
        return new()
        {
            GroupId = group,
            ErrorCode = (short)reply.Error,
            ErrorMessage = reply.Message,
        };
    }
}
