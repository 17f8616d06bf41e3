using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>The equivalent of kafka-acls.</summary>
internal static class AclCommands
{
    private const string ClusterName = "kafka-cluster";

    private static readonly Option<string?> Principal = new("--principal")
    {
        Description = "A user name, * for all users, Role:NAME, or Topic:NAME for a change topic.",
    };
    private static readonly Option<string[]> Operations = new("--operation")
    {
        Description =
            "read, write, create, delete, alter, describe, describe_configs, alter_configs, idempotent_write, "
            + "cluster_action, create_tokens, describe_tokens or all; for subjects also Confluent's names, such as subject_read. "
            + "Repeatable.",
    };
    private static readonly Option<string?> Topic = new("--topic") { Description = "A topic; * for all." };
    private static readonly Option<string?> Group = new("--group") { Description = "A consumer group; * for all." };
    private static readonly Option<string?> TransactionalId = new("--transactional-id") { Description = "A transactional id; * for all." };
    private static readonly Option<string?> Subject = new("--subject")
    {
        Description = "A schema subject; * for all, __GLOBAL for the registry's settings.",
    };
    private static readonly Option<string?> Subtree = new("--subtree")
    {
        Description = "A top-level znode, such as /shop, whose subtree belongs to another user; * for all.",
    };
    private static readonly Option<string?> TokensOf = new("--tokens-of")
    {
        Description = "A user whose delegation tokens the principal may create or describe; * for all.",
    };
    private static readonly Option<string?> Token = new("--delegation-token") { Description = "The id of a delegation token; * for all." };
    private static readonly Option<bool> Cluster = new("--cluster") { Description = "The cluster resource." };
    private static readonly Option<bool> Prefixed = new("--prefixed") { Description = "Match the name as a prefix." };
    private static readonly Option<string?> Host = new("--host") { Description = "Apply only to this client address." };
    private static readonly Option<bool> Deny = new("--deny") { Description = "Deny instead of allow." };

    public static CommandGroup All() =>
        new(
            "acls",
            "Access control lists of topics, groups, transactional ids, subjects, subtrees, tokens and the cluster.",
            [
                (
                    new Command("list", "List ACLs, optionally filtered.")
                    {
                        Principal,
                        Topic,
                        Group,
                        TransactionalId,
                        Subject,
                        Subtree,
                        TokensOf,
                        Token,
                        Cluster,
                    },
                    ListAsync
                ),
                (
                    new Command("add", "Add allow or deny ACLs.")
                    {
                        Principal,
                        Operations,
                        Topic,
                        Group,
                        TransactionalId,
                        Subject,
                        Subtree,
                        TokensOf,
                        Token,
                        Cluster,
                        Prefixed,
                        Host,
                        Deny,
                    },
                    AddAsync
                ),
                (
                    new Command("remove", "Remove the ACLs that match exactly.")
                    {
                        Principal,
                        Operations,
                        Topic,
                        Group,
                        TransactionalId,
                        Subject,
                        Subtree,
                        TokensOf,
                        Token,
                        Cluster,
                        Prefixed,
                        Host,
                        Deny,
                    },
                    RemoveAsync
                ),
            ]
        );

    private static async Task<int> ListAsync(Invocation call)
    {
        string? principal = call.Value(Principal) is { } user ? NameOf(user) : null;
        Func<V3Api, ApiRoute<V3List<KafkaAcl>>> route = ResourcesOf(call) is [var resource, ..]
            ? v3 => v3.Acls(resource.Type, resource.Name, "MATCH", principal)
            : v3 => v3.Acls(principal: principal);
        Print(call, await call.ListAsync(route));
        return ExitCodes.Done;
    }

    private static async Task<int> AddAsync(Invocation call)
    {
        KafkaAcl[] rules = RulesOf(call);
        var body = new AclBatchBody([.. rules.Select(acl => acl.ToBody())]);
        await call.SendAsync(v3 => v3.CreateAcls(), ApiClient.Json(body));
        Print(call, rules);
        return ExitCodes.Done;
    }

    private static async Task<int> RemoveAsync(Invocation call)
    {
        List<KafkaAcl> removed = [];
        foreach (KafkaAcl rule in RulesOf(call))
        {
            removed.AddRange((await call.SendAsync(v3 => v3.RemoveAcl(rule))).Data);
        }
        Print(call, removed);
        return removed.Count > 0 ? ExitCodes.Done : throw new CliException(ExitCodes.Refused, "No ACL matches.");
    }

    private static KafkaAcl[] RulesOf(Invocation call)
    {
        if (
            call.Value(Principal) is not { } user
            || call.Value(Operations) is not { Length: > 0 } operations
            || ResourcesOf(call) is not { Count: > 0 } resources
        )
        {
            throw CliException.Usage(
                "Specify --principal, --operation, and one of --topic, --group, --transactional-id, --subject, --subtree, --tokens-of, "
                    + "--delegation-token and --cluster."
            );
        }
        return
        [
            .. from resource in resources
            from operation in operations
            select new KafkaAcl(
                resource.Type,
                resource.Name,
                call.Value(Prefixed) ? "PREFIXED" : "LITERAL",
                NameOf(user),
                call.Value(Host) ?? "*",
                operation.ToUpperInvariant().Replace('-', '_'),
                call.Value(Deny) ? "DENY" : "ALLOW"
            ),
        ];
    }

    private static List<(string Type, string Name)> ResourcesOf(Invocation call)
    {
        var resources = new List<(string, string)>();
        foreach (
            (string type, string? name) in ((string, string?)[])
                [
                    ("TOPIC", call.Value(Topic)),
                    ("GROUP", call.Value(Group)),
                    ("TRANSACTIONAL_ID", call.Value(TransactionalId)),
                    ("SUBJECT", call.Value(Subject)),
                    ("SUBTREE", call.Value(Subtree)),
                    ("USER", call.Value(TokensOf) is { } owner and not "*" ? NameOf(owner) : call.Value(TokensOf)),
                    ("DELEGATION_TOKEN", call.Value(Token)),
                    ("CLUSTER", call.Value(Cluster) ? ClusterName : null),
                ]
        )
        {
            if (name is not null)
            {
                resources.Add((type, name));
            }
        }
        return resources;
    }

    /// <summary>Adds the type to a principal's name that has none.</summary>
    public static string NameOf(string user) => user.Split(':', 2) is ["User" or "Role" or "Topic", _] ? user : $"User:{user}";

    private static void Print(Invocation call, IReadOnlyList<KafkaAcl> rules)
    {
        var picked = rules.Select(acl => new
        {
            acl.Principal,
            acl.Permission,
            acl.Operation,
            acl.ResourceType,
            acl.PatternType,
            acl.ResourceName,
            acl.Host,
        });
        call.Print(picked, () =>
        {
            var columns = new Columns("PRINCIPAL", "PERMISSION", "OPERATION", "RESOURCE", "PATTERN", "NAME", "HOST");
            foreach (KafkaAcl acl in rules)
            {
                columns.Add(acl.Principal, acl.Permission, acl.Operation, acl.ResourceType, acl.PatternType, acl.ResourceName, acl.Host);
            }
            columns.WriteTo(call.Out);
        });
    }
}
