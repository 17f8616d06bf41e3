namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Reads and edits the tags in <c>confluent.message_meta</c> and <c>confluent.field_meta</c>. Paths omit the package.</summary>
internal static class ProtobufTags
{
    public static List<SchemaTags> Find(ProtoFile file) =>
        [.. Entities(file).Select(node => new SchemaTags(EntityOf(node), TagsOf(node))).Where(found => found.Tags.Count > 0)];

    /// <summary>Changes the options of a file that is not shared.</summary>
    public static void Edit(ProtoFile file, IReadOnlyList<SchemaTags> add, IReadOnlyList<SchemaTags> remove)
    {
        var nodes = Entities(file).ToDictionary(EntityOf);
        foreach (var node in Entities(file))
        {
            nodes.TryAdd(EntityOf(node) with { EntityPath = node.FullName }, node);
        }

        ProtoNode Locate(SchemaTags edit) =>
            nodes.GetValueOrDefault(
                new SchemaEntity(edit.SchemaEntity.EntityPath.TrimStart('.'), edit.SchemaEntity.EntityType.ToLowerInvariant())
            )
            ?? throw new SchemaException(
                $"The schema has no {edit.SchemaEntity.EntityType} '{edit.SchemaEntity.EntityPath}'. Use a path such as Message.field."
            );

        var added = add.ToLookup(Locate);
        var removed = remove.ToLookup(Locate);
        foreach (var node in Entities(file).Where(node => added.Contains(node) || removed.Contains(node)))
        {
            SetTags(
                node,
                [.. TagsOf(node).Concat(added[node].SelectMany(edit => edit.Tags)).Except(removed[node].SelectMany(edit => edit.Tags))]
            );
        }

        if (add.Count > 0 && !file.Imports.Exists(import => import.Path == BuiltInFiles.MetaPath))
        {
            file.Imports.Add((BuiltInFiles.MetaPath, ""));
        }
    }

    private static IEnumerable<ProtoNode> Entities(ProtoFile file) =>
        file.Nodes.Where(node => node is ProtoMessage { IsMapEntry: false } or ProtoField { Parent: ProtoMessage { IsMapEntry: false } });

    private static SchemaEntity EntityOf(ProtoNode node) => new(node.NameInPackage, node is ProtoField ? "sr_field" : "sr_record");

    private static string OptionName(ProtoNode node) => node is ProtoField ? "(confluent.field_meta)" : "(confluent.message_meta)";

    private static List<ProtoOption> MetaOf(ProtoNode node) =>
        (ProtoOption.Find(node.NormalOptions, OptionName(node)) as MembersValue)?.Members ?? [];

    private static List<string> TagsOf(ProtoNode node) =>
        ProtoOption.Find(MetaOf(node), "tags") is ItemsValue list ? [.. list.Items.OfType<QuotedValue>().Select(tag => tag.Text)] : [];

    private static void SetTags(ProtoNode node, List<string> tags)
    {
        var members = MetaOf(node).FindAll(member => member.Name != "tags");
        if (tags.Count > 0)
        {
            members.Add(new ProtoOption(["tags"], new ItemsValue([.. tags.Select(QuotedValue.Of)])));
        }

        node.Options = [.. node.NormalOptions.Where(option => option.Name != OptionName(node))];
        if (members.Count > 0)
        {
            node.Options.Add(new ProtoOption([OptionName(node)], new MembersValue(members)));
        }
    }
}
