using StreamCoord.Topics;

namespace StreamCoord.Groups;

/// <summary>Sends an administrator's changes of a group, so that a late copy is harmless. Stateless.</summary>
internal static class GroupChanges
{
    /// <inheritdoc cref="ChangeTickets.SendAsync"/>
    public static Task<GroupReply> SendAsync(Func<Task<GroupReply>> change, Func<Func<Task<GroupReply>>, Task<GroupReply>>? ask = null) =>
        ChangeTickets.SendAsync(ChangeTickets.OfGroups, change, reply => reply.Error == ChangeTickets.Refusal, ask);

    /// <inheritdoc cref="ChangeTickets.SendAsync"/>
    public static Task<OffsetsReply> SendAsync(
        Func<Task<OffsetsReply>> change,
        Func<Func<Task<OffsetsReply>>, Task<OffsetsReply>>? ask = null
    ) => ChangeTickets.SendAsync(ChangeTickets.OfGroups, change, reply => reply.Error == ChangeTickets.Refusal, ask);

    /// <summary>Alters a group's configuration, as <see cref="ConfigVersion"/> describes.</summary>
    public static Task<GroupConfigReply> AlterAsync(
        IGroupConfigGrain group,
        IReadOnlyList<ConfigChange> changes,
        Func<Func<Task<GroupConfigReply>>, Task<GroupConfigReply>> ask
    ) => ConfigVersion.AlterAsync(validateOnly => group.Alter(changes, validateOnly), reply => (reply.Error, reply.ConfigZxid), ask);
}
