using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Creates ACLs. On success they are durable and enforced on this silo.</summary>
internal sealed class CreateAclsHandler(ISecurityStore store) : ApiHandler<CreateAclsRequest, CreateAclsResponse>
{
    /// <inheritdoc/>
    protected override async Task<CreateAclsResponse> HandleAsync(CreateAclsRequest request, KafkaRequestContext context)
    {
        (ErrorCode error, string? message) = AclAccess.Check(context.Access, AclOperation.Alter);
        IEnumerable<StoreOutcome> outcomes =
            error == ErrorCode.None
                ? await store.CreateAclsAsync([.. request.Creations.Select(Read)])
                : request.Creations.Select(_ => new StoreOutcome(error, message));
        return new CreateAclsResponse
        {
            Results =
            [
                .. outcomes.Select(outcome => new CreateAclsResponse.AclCreationResult
                {
                    ErrorCode = (short)outcome.Error,
                    ErrorMessage = outcome.Message,
                }),
            ],
        };
    }

    private static AclBinding Read(CreateAclsRequest.AclCreation creation) =>
        new(
            new AclPattern(TypeOf(creation.ResourceType), creation.ResourceName, (AclPatternType)creation.ResourcePatternType),
            new AclRule(creation.Principal, creation.Host, (AclOperation)creation.Operation, (AclEffect)creation.PermissionType)
        );

    // The Kafka protocol has no code for subjects and subtrees.
    private static AclResourceType TypeOf(sbyte code) =>
        code >= (sbyte)AclResourceType.Subject ? AclResourceType.Unknown : (AclResourceType)code;
}
