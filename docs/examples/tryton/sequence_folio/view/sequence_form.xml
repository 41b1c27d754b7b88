<?xml version="1.0"?>
<data>
    <xpath expr="/form/field[@name='type']" position="after">
        <label name="folio_prefix"/>
        <field name="folio_prefix"/>
    </xpath>
</data>
