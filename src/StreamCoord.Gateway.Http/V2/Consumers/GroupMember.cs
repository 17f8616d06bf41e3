namespace StreamCoord.Gateway.Http.V2;

/// <summary>A consumer's identity in its group. Immutable.</summary>
/// <param name="MemberId">The member id.</param>
/// <param name="GenerationId">The generation it belongs to.</param>
internal sealed record GroupMember(string MemberId, int GenerationId)
{
    /// <summary>Not a member. Such a consumer can commit only to an empty group.</summary>
    public static GroupMember None { get; } = new("", StreamCoord.Groups.CommitOffsetsRequest.NoGeneration);
}
