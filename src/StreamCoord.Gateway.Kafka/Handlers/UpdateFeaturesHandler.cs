using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Configs;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using Result = StreamCoord.Protocol.Kafka.Messages.UpdateFeaturesResponse.UpdatableFeatureResult;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>
/// Handles feature level updates (KIP-584). Features are fixed at their highest level, so any other level is rejected, even in a
/// validate-only request.
/// </summary>
internal sealed class UpdateFeaturesHandler : ApiHandler<UpdateFeaturesRequest, UpdateFeaturesResponse>
{
    /// <inheritdoc/>
    protected override Task<UpdateFeaturesResponse> HandleAsync(UpdateFeaturesRequest request, KafkaRequestContext context)
    {
        if (!context.Access.AllowsCluster(AclOperation.Alter))
        {
            return Task.FromResult(
                new UpdateFeaturesResponse
                {
                    ErrorCode = (short)ErrorCode.ClusterAuthorizationFailed,
                    ErrorMessage = Access.Refusal(AclOperation.Alter),
                }
            );
        }
        // One refusal fails the whole request, and some clients read only this error.
        return Task.FromResult(
            request.FeatureUpdates.Select(Check).FirstOrDefault(problem => problem is not null) is { } refusal
                ? new UpdateFeaturesResponse { ErrorCode = (short)ErrorCode.InvalidUpdateVersion, ErrorMessage = refusal }
                : new UpdateFeaturesResponse
                {
                    Results = [.. request.FeatureUpdates.Select(update => new Result { Feature = update.Feature })],
                }
        );
    }

    private static string? Check(UpdateFeaturesRequest.FeatureUpdateKey update) =>
        Features.LevelOf(update.Feature) switch
        {
            null => $"There is no feature '{update.Feature}'.",
            var level when level != update.MaxVersionLevel =>
                $"The feature '{update.Feature}' is finalized at level {level} and cannot be changed.",
            _ => null,
        };
}
